import { generatePrimeSync, webcrypto } from "node:crypto";

/*
 * Each cluster needs six RSA keys, and the search for their primes takes half a second. So the workers of tests pair every prime with
 * all earlier ones: 15 primes make 105 keys. These are valid and all different, but keep no secret. Programs that tests start generate
 * their keys as usual.
 */
const modulusLength = 2048;
const e = 65_537n;

function* generatePrimePairs(): Generator<readonly [bigint, bigint], never> {
  const primes: bigint[] = [];
  for (;;) {
    // OpenSSL sets the two highest bits, so each product has the full length.
    const prime = generatePrimeSync(modulusLength / 2, { bigint: true });
    if ((prime - 1n) % e === 0n) continue;
    for (const earlier of primes) yield prime > earlier ? [prime, earlier] : [earlier, prime];
    primes.push(prime);
  }
}

/** The modular inverse, by the extended Euclidean algorithm. */
function invert(value: bigint, modulus: bigint): bigint {
  let remainder = modulus;
  let nextRemainder = value;
  let factor = 0n;
  let nextFactor = 1n;
  while (nextRemainder !== 0n) {
    [factor, nextFactor] = [nextFactor, factor - (remainder / nextRemainder) * nextFactor];
    [remainder, nextRemainder] = [nextRemainder, remainder % nextRemainder];
  }
  return (factor + modulus) % modulus;
}

function toBase64Url(value: bigint): string {
  const hex = value.toString(16);
  return Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, "hex").toString("base64url");
}

const { subtle } = webcrypto;
const primePairs = generatePrimePairs();

/** The names of the numbers are those of RFC 7518, 6.3. */
async function createKeyPair(algorithm: webcrypto.RsaHashedKeyGenParams, isExtractable: boolean) {
  const importKey = (numbers: Record<string, bigint>, usage: webcrypto.KeyUsage) => {
    const encoded = Object.fromEntries(Object.entries(numbers).map(([name, value]) => [name, toBase64Url(value)]));
    return subtle.importKey("jwk", { kty: "RSA", ...encoded }, algorithm, isExtractable, [usage]);
  };
  const [p, q] = primePairs.next().value;
  const n = p * q;
  const d = invert(e, (p - 1n) * (q - 1n));
  return {
    publicKey: await importKey({ n, e }, "verify"),
    privateKey: await importKey({ n, e, d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi: invert(q, p) }, "sign"),
  };
}

const generateKey = subtle.generateKey.bind(subtle);

Object.assign(subtle, {
  generateKey: (algorithm: webcrypto.RsaHashedKeyGenParams, isExtractable: boolean, usages: webcrypto.KeyUsage[]) =>
    algorithm.name === "RSASSA-PKCS1-v1_5" && algorithm.modulusLength === modulusLength
      ? createKeyPair(algorithm, isExtractable)
      : generateKey(algorithm, isExtractable, usages),
});
