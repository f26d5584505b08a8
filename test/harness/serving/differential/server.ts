import { mkdirSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

export const domain = "shop.example.org";
export const workersPerWebServer = 4;
export const allWorkers = 2 * workersPerWebServer;
export const downloads = ["/files/book.pdf", "/files/theme.css", "/files/photo.jpg"];

export interface ServerSetUp {
  readonly cache: boolean;
  readonly processes: number;
  /** Whether a further site has a repository, which puts a second nginx on each web server. */
  readonly repository: boolean;
  readonly debian: number;
}

/** One of the two sides of the comparison. */
export interface ComparedServer extends AsyncDisposable {
  readonly http: number;
  readonly https: number;
  /** Ejections, and errors of the programs inside nginx. A healthy site has none. */
  listTroubles(): Promise<string[]>;
}

export type OpenComparedServer = (setUp: ServerSetUp, page: string) => Promise<ComparedServer>;

/** Writes the site. Its files have a fixed time, so that their ETags are the same everywhere. */
export function writeSite(folder: string, page: string): void {
  for (const file of ["/index.php", "/remote.php", ...downloads]) {
    const path = join(folder, file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, file.endsWith(".php") ? page : file.repeat(file.endsWith(".pdf") ? 20_000 : 200));
    utimesSync(path, 1_700_000_000, 1_700_000_000);
  }
}
