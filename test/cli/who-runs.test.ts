import assert from "node:assert/strict";
import { ciJob } from "../../cli/who-runs.ts";

describe("the CI job that runs a drill", () => {
  const jobs: [variables: Record<string, string>, job: object | undefined][] = [
    [
      {
        GITHUB_ACTIONS: "true",
        GITHUB_REPOSITORY: "ops/drills",
        GITHUB_WORKFLOW: "nightly",
        GITHUB_JOB: "gate",
        GITHUB_SERVER_URL: "https://github.com",
        GITHUB_RUN_ID: "7",
      },
      {
        name: "GitHub Actions",
        job: "ops/drills / nightly / gate",
        url: "https://github.com/ops/drills/actions/runs/7",
      },
    ],
    [
      {
        GITLAB_CI: "true",
        CI_PROJECT_PATH: "ops/drills",
        CI_JOB_NAME: "gate",
        CI_JOB_URL: "https://gitlab.example.com/7",
      },
      { name: "GitLab", job: "ops/drills / gate", url: "https://gitlab.example.com/7" },
    ],
    [
      {
        BUILDKITE: "true",
        BUILDKITE_PIPELINE_SLUG: "drills",
        BUILDKITE_LABEL: "gate",
        BUILDKITE_BUILD_URL: "https://buildkite.com/ops/drills/builds/7",
        BUILDKITE_JOB_ID: "a",
      },
      { name: "Buildkite", job: "drills / gate", url: "https://buildkite.com/ops/drills/builds/7#a" },
    ],
    [
      {
        JENKINS_URL: "https://ci.example.com/",
        JOB_NAME: "drills",
        BUILD_NUMBER: "7",
        BUILD_URL: "https://ci.example.com/job/drills/7/",
      },
      { name: "Jenkins", job: "drills / 7", url: "https://ci.example.com/job/drills/7/" },
    ],
    [
      { TEKTON_TASK_RUN: "gate-x7", TEKTON_NAMESPACE: "ops" },
      { name: "Tekton", job: "ops / gate-x7" },
    ],
    [{ ARGO_WORKFLOW_NAME: "firedrill-gate-x7" }, { name: "Argo Workflows", job: "firedrill-gate-x7" }],
    [{ GITHUB_ACTIONS: "true" }, { name: "GitHub Actions" }],
    [{ CI: "true", GITHUB_ACTIONS: "", JENKINS_URL: "" }, undefined],
  ];
  for (const [variables, job] of jobs) {
    it(`is read from ${Object.keys(variables).join(", ")}`, () => assert.deepEqual(ciJob(variables), job));
  }
});
