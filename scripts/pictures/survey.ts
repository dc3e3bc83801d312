// A survey of the lab's demo, limited to two failures so that it takes about two minutes.
import { expectEnded, startFiredrill } from "../../test/e2e/firedrill.ts";
import { reportUrl, stripOf, type Camera } from "./camera.ts";

export async function surveyDemo(camera: Camera, folder: string): Promise<void> {
  const args = ["survey", "--only", "rollout", "--only", "pod-killed", "--yes"];
  // The demo has weaknesses, so the survey exits with 1.
  expectEnded(1, args, await startFiredrill(args, { cwd: folder }).ended);

  const page = await camera.open(reportUrl(folder, "runs/*/survey.html"), { width: 1240, height: 1200 });
  const causes = '[aria-labelledby="causes"]';
  // The fixes are folded away, because their commands have the path of the lab's kubeconfig.
  for (const cause of await page.locator(`${causes} summary`).all()) await cause.click();
  await page.mouse.click(0, 0);
  await camera.take("survey", page, { top: 0, bottom: (await stripOf(page, causes)).bottom + 14 });
}
