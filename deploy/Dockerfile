# Pin both images to their digests: --build-arg NODE_IMAGE=docker.io/library/node:26.15.1-trixie-slim@sha256:… --build-arg BASE_IMAGE=gcr.io/distroless/nodejs26-debian13:nonroot@sha256:…
#
# The image of firedrill: what npm packs, with git for `--env-from`, `--baseline main` and `--changed`, ssh-keygen for signatures, and nothing
# more: no shell, no package manager. It runs as an ordinary user, and works on a read-only file system.
#
#   docker build -f deploy/Dockerfile -t <registry>/firedrill:<version> .
#   podman build --ignorefile deploy/Dockerfile.dockerignore -f deploy/Dockerfile -t <registry>/firedrill:<version> .
#   docker run --rm --read-only --tmpfs /tmp <registry>/firedrill:<version> validate
#
# Keep runs and a schedule's state on a volume: --out, --state. The image's contents are listed in
# /app/dist/sbom.cdx.json.
ARG NODE_IMAGE=docker.io/library/node:26.15.1-trixie-slim
ARG BASE_IMAGE=gcr.io/distroless/nodejs26-debian13:nonroot

FROM ${NODE_IMAGE} AS build
# tini passes signals on and reaps: Node does neither as process 1.
RUN apt-get update && apt-get install --yes --no-install-recommends git openssh-client tini && rm -rf /var/lib/apt/lists/*
# The libraries that both need besides libc, from this architecture's folder.
RUN mkdir /libraries && cp --dereference $(ldd /usr/bin/git /usr/bin/ssh-keygen | sed -n -E 's,.* => (/.*/lib(crypto|pcre2|selinux|z)[^ ]*) .*,\1,p' | sort -u) /libraries/
WORKDIR /build
COPY package.json package-lock.json .npmrc ./
COPY bundled/package.json bundled/
RUN npm ci --ignore-scripts
COPY . .
RUN npm run -s build \
 && npm pack --ignore-scripts --pack-destination /tmp \
 && mkdir /app \
 && tar --extract --gzip --file /tmp/firedrill-*.tgz --directory /app --strip-components 1

FROM ${BASE_IMAGE}
COPY --from=build /usr/bin/tini-static /usr/bin/tini
COPY --from=build /usr/bin/git /usr/bin/ssh-keygen /usr/bin/
COPY --from=build /libraries /usr/lib
COPY --from=build /app /app
ENV NODE_ENV=production HOME=/tmp
WORKDIR /tmp
USER 65532:65532
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/bin/tini", "--", "/nodejs/bin/node", "/app/dist/cli/main.js"]
CMD ["--help"]
