import { chromium, type Browser } from "playwright-core";

/** The system's Chromium, headless and without background networking. */
export function launchBrowser(): Promise<Browser> {
  const args = [
    "--no-sandbox",
    "--disable-gpu",
    "--disable-background-networking",
    "--disable-sync",
    "--disable-component-update",
    "--no-first-run",
  ];
  return chromium.launch({ executablePath: "/usr/bin/chromium", args });
}
