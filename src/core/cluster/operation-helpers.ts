import { operation, type Operation, type OperationDefinition, type Change } from "./operation.ts";
import { joinScripts, type Script } from "./shell.ts";

type LineDefinition<S extends object> = OperationDefinition<S> & {
  /** A script that prints exactly one line. */
  readonly read: (want: S) => Script;
  /** The current state; `undefined` if the thing does not exist. `line` is missing where the output ends early. */
  readonly parse: (want: S, line: string | undefined) => S | undefined;
};

/** Declares an operation that reads the state of each thing from one line of output. */
export function lineOperation<S extends object>({ read, parse, ...rest }: LineDefinition<S>): Operation<S> {
  return operation({
    ...rest,
    read: (wants) => joinScripts(wants.map(read)),
    parse(output, wants) {
      const lines = output.split("\n");
      return wants.map((want, at) => parse(want, lines[at]));
    },
  });
}

/** The change of one field, or none where it has the wanted value. */
export const diffField = (field: string, have: string | undefined, want: string): Change[] =>
  have === want ? [] : [{ field, have: have ?? null, want }];
