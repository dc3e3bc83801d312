// Runs real drills in the lab, and takes the manual's pictures of them. It needs Chromium and pngquant.
//   npm run pictures -- [report] [report-charts] [board] [watch] [survey]
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { launchBrowser } from "../test/e2e/browser.ts";
import { root } from "../test/e2e/firedrill.ts";
import { cameraOf } from "./pictures/camera.ts";
import { surveyDemo } from "./pictures/survey.ts";
import { loseZone } from "./pictures/zone-loss.ts";

const scenes = [
  { name: "zone-loss", pictures: ["report", "report-charts", "board", "watch"], play: loseZone },
  { name: "survey", pictures: ["survey"], play: surveyDemo },
];

const known = scenes.flatMap(({ pictures }) => pictures);
const wanted = process.argv.length > 2 ? process.argv.slice(2) : known;
const unknown = wanted.filter((name) => !known.includes(name));
if (unknown.length > 0) {
  console.error(`There is no picture named ${unknown.join(" or ")}. Choose from ${known.join(", ")}.`);
  process.exit(2);
}

const browser = await launchBrowser();
try {
  for (const { name, pictures, play } of scenes) {
    if (!pictures.some((picture) => wanted.includes(picture))) continue;
    // The runs stay until the next time, so that their reports can be opened.
    const folder = join(root, "runs/pictures", name);
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    console.log(`running ${name} in the lab`);
    await play(cameraOf(browser, wanted), folder);
  }
} finally {
  await browser.close();
}
