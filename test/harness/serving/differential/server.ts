import { mkdirSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

export const domain = "shop.example.org";
export const workersPerWebServer = 4;
export const allWorkers = 2 * workersPerWebServer;
export const downloads = ["/files/book.pdf", "/files/theme.css", "/files/photo.jpg"];

/** Texts by path. Each script becomes the page that takes orders. */
export type SiteFiles = Readonly<Record<string, string>>;

export interface ServerSetUp {
  readonly cache: boolean;
  readonly processes: number;
  /** Whether a further site has a repository, which puts a second nginx on each web server. */
  readonly repository: boolean;
  readonly debian: number;
  /** For a site with `server: apache`: its further files, such as `.htaccess`. */
  readonly apache?: SiteFiles;
}

/** One of the two sides of the comparison. */
export interface ComparedServer extends AsyncDisposable {
  readonly http: number;
  readonly https: number;
  /** It gets HTTP/1.1 instead. Apache would run only six requests of an HTTP/2 connection at once. */
  readonly lacksHttp2?: boolean;
  /** Ejections, and errors of the programs inside nginx. A healthy site has none. */
  listTroubles(): Promise<string[]>;
}

export type OpenComparedServer = (setUp: ServerSetUp, page: string) => Promise<ComparedServer>;

/** Writes the site. Its files have a fixed time, so that their ETags are the same everywhere. */
export function writeSite(folder: string, page: string, further: SiteFiles = {}): void {
  const usual = ["/index.php", "/remote.php", ...downloads].map(
    (file) => [file, file.repeat(file.endsWith(".pdf") ? 20_000 : 200)] as const,
  );
  for (const [file, text] of [...usual, ...Object.entries(further)]) {
    const path = join(folder, file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, file.endsWith(".php") ? page : text);
    utimesSync(path, 1_700_000_000, 1_700_000_000);
  }
}
