import { spawn } from "node:child_process";

/** Opens a page in the browser, where there is a screen to show it; says nothing if that fails. */
export function openBrowser(url: string): void {
  const isMac = process.platform === "darwin";
  const hasScreen = process.env["DISPLAY"] !== undefined || process.env["WAYLAND_DISPLAY"] !== undefined;
  if (!isMac && !hasScreen) return;
  const child = spawn(isMac ? "open" : "xdg-open", [url], { stdio: "ignore", detached: true });
  // The address is printed anyway.
  child.on("error", () => undefined);
  child.unref();
}
