import { join } from "node:path";
import { createFileSystemLayer } from "typescript/fs";
import { API, SymbolFlags } from "typescript/sync";

/** The values and types that `nonet` exports in the checkout at `root`, as the compiler sees them. */
export function listExports(root: string): string[] {
  const entry = join(root, "src/nonet.ts");
  // A project of this file alone, which exists only in memory: the whole one takes several times as long.
  const path = join(root, "tsconfig.exports.json");
  const text = JSON.stringify({ extends: "./tsconfig.json", include: [], files: [entry] });
  const api = new API({ cwd: root });
  try {
    const project = api
      .createSnapshot({ openProjects: [path], fileSystem: createFileSystemLayer([[path, text]]) })
      .getConfiguredProject(path);
    const file = project?.program.getSourceFile(entry);
    const module = file && project?.checker.getSymbolAtLocation(file);
    if (project === undefined || module === undefined) throw new Error(`The compiler cannot read ${entry}; run tsc.`);
    return project.checker.getExportsOfModule(module).flatMap((symbol) => {
      const { flags } = symbol.flags & SymbolFlags.Alias ? project.checker.getAliasedSymbol(symbol) : symbol;
      const asValue = flags & SymbolFlags.Value ? [`export value ${symbol.name}`] : [];
      return flags & SymbolFlags.Type ? [...asValue, `export type ${symbol.name}`] : asValue;
    });
  } finally {
    api.close();
  }
}
