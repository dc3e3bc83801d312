# Publishes the npm package and the container image of a version tag. docs/contributing/release.md lists the settings.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions: {}

concurrency: release-${{ github.ref_name }}

defaults:
  run:
    shell: bash

jobs:
  # Only this job runs the project's code and its dependencies, and it has no right to publish.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, package-manager-cache: false }
      - name: Check the tag, the changelog and the repository's address
        run: node scripts/prepublish.ts "$GITHUB_REF_NAME" "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - name: Build the image
        run: |
          podman build --layers=false --ignorefile deploy/Dockerfile.dockerignore --file deploy/Dockerfile --tag localhost/firedrill \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --label "org.opencontainers.image.revision=$GITHUB_SHA" \
            --label "org.opencontainers.image.version=${GITHUB_REF_NAME#v}" .
          mkdir release
          podman save --format oci-archive --output release/image.tar localhost/firedrill
      - name: Pack the image's copy of firedrill, so that both hold the same files
        run: |
          podman cp "$(podman create localhost/firedrill):/app" "$RUNNER_TEMP/app"
          npm pack --ignore-scripts --loglevel=error --pack-destination release "$RUNNER_TEMP/app"
      - name: Test the image
        run: |
          run() { podman run --rm --read-only --tmpfs /tmp "$@"; }
          test "v$(run localhost/firedrill --version)" = "$GITHUB_REF_NAME"
          run localhost/firedrill validate
          run --entrypoint git localhost/firedrill --version
      - name: Test the package with the tutorial's drill, which has to find the shop's weakness
        run: |
          npm install --global --ignore-scripts --no-audit --prefix "$RUNNER_TEMP/installed" ./release/*.tgz
          PATH=$RUNNER_TEMP/installed/bin:$PATH
          test "v$(firedrill --version)" = "$GITHUB_REF_NAME"
          cd "$RUNNER_TEMP/installed/lib/node_modules/firedrill/examples/tutorial"
          trap 'kill $(jobs -p)' EXIT
          node reviews.mjs &
          node shop.mjs &
          curl --silent --fail --retry 30 --retry-delay 1 --retry-connrefused http://127.0.0.1:7080/ http://127.0.0.1:7081/
          firedrill run reviews-hang.yaml --env environments/default.yaml --yes || test $? = 1
          jq --exit-status '.verdict.value == "broken"' runs/*/report.json
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: release
          path: release/*
          if-no-files-found: error
          compression-level: 0

  image:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: release
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: { name: release }
      - name: Publish the image
        env:
          IMAGE: ${{ vars.IMAGE }}
          IMAGE_USER: ${{ vars.IMAGE_USER || github.actor }}
          IMAGE_TOKEN: ${{ secrets.IMAGE_TOKEN }}
        run: |
          : "${IMAGE:?set this variable to the name of the image}"
          : "${IMAGE_TOKEN:?set this secret to a password for $IMAGE}"
          # An image's name is in lower case, and an account's name may not be.
          IMAGE=${IMAGE,,}
          export REGISTRY_AUTH_FILE=$RUNNER_TEMP/registry.json
          skopeo login --username "$IMAGE_USER" --password-stdin "${IMAGE%%/*}" <<<"$IMAGE_TOKEN"
          skopeo copy --digestfile digest oci-archive:image.tar "docker://$IMAGE:${GITHUB_REF_NAME#v}"
          echo "Published \`$IMAGE:${GITHUB_REF_NAME#v}@$(cat digest)\`" | tee -a "$GITHUB_STEP_SUMMARY"

  # This job comes last, because npm never accepts a version twice, whereas an image's tag can be pushed again.
  package:
    needs: image
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, package-manager-cache: false }
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: { name: release }
      - name: Publish the package
        env:
          NPM_REGISTRY: ${{ vars.NPM_REGISTRY }}
          NPM_PROVENANCE: ${{ vars.NPM_PROVENANCE != 'false' }}
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: |
          registry=${NPM_REGISTRY:-$(npm config get registry)}
          registry=${registry%/}/
          # npm reads the token from the variable. Without one, it logs in as a trusted publisher.
          if [ -n "$NPM_TOKEN" ]; then echo "${registry#*:}:_authToken=\${NPM_TOKEN}" >"$RUNNER_TEMP/npmrc"; fi
          if [[ $GITHUB_REF_NAME == *-* ]]; then export npm_config_tag=next; fi
          npm publish ./*.tgz --userconfig "$RUNNER_TEMP/npmrc" --registry "$registry" \
            --access public --provenance="$NPM_PROVENANCE" --loglevel=warn
          echo "Published \`firedrill@${GITHUB_REF_NAME#v}\` to $registry" | tee -a "$GITHUB_STEP_SUMMARY"
