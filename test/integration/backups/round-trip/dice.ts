import * as fc from "fast-check";

/** Draws values one after the other. The same seed gives the same values. */
export class Dice {
  readonly #generate: fc.GeneratorValue;

  private constructor(generate: fc.GeneratorValue) {
    this.#generate = generate;
  }

  static async create(seed: number): Promise<Dice> {
    const [generate] = await fc.sample(fc.gen(), { seed, numRuns: 1 });
    return new Dice(generate as fc.GeneratorValue);
  }

  draw<T>(arbitrary: fc.Arbitrary<T>): T {
    return this.#generate(() => arbitrary);
  }

  pick<T>(choices: readonly T[]): T {
    return this.draw(fc.noBias(fc.constantFrom(...choices)));
  }

  /** Some of the choices, in any order. */
  pickSome<T>(choices: readonly T[], minLength: number, maxLength: number): T[] {
    const lengths = { minLength: Math.min(minLength, choices.length), maxLength: Math.min(maxLength, choices.length) };
    return this.draw(fc.noBias(fc.shuffledSubarray([...choices], lengths)));
  }
}
