/** Builds the repository's Dockerfile with buildah. No registry is used: the base image is made with debootstrap. */
import { join } from "node:path";
import { projectRoot } from "../../../tooling/setup/workspaces.mjs";
import { once, onMachine, WORK_FOLDER } from "./tools.ts";

export const IMAGE = { repository: "test.invalid/redoubt", tag: "test" };
export const PAUSE_IMAGE = "test.invalid/pause:1";
export const ARCHIVES = { redoubt: join(WORK_FOLDER, "redoubt.tar"), pause: join(WORK_FOLDER, "pause.tar") };
const BASE_IMAGE = "test.invalid/node:1";

/** Its mounts stay in a namespace of their own. It restarts itself without LD_LIBRARY_PATH, so it gets its own library cache. */
const BUILDAH = `
  echo '{"default":[{"type":"insecureAcceptAnything"}]}' > "$FOLDER/policy.json"
  ldconfig -X -C "$FOLDER/ld.so.cache" $(echo "$LD_LIBRARY_PATH" | tr : " ")
  b() { verb=$1; shift; unshare --mount sh -c 'mount --bind "$0" /etc/ld.so.cache && exec "$@"' "$FOLDER/ld.so.cache" \\
    buildah --root "$FOLDER/images" --runroot "$FOLDER/images-run" --storage-driver overlay \\
    "$verb" --signature-policy "$FOLDER/policy.json" "$@"; }
  build() { b bud --isolation chroot --pull-never "$@"; }
  save() { rm -f "$2"; b push -q "$1" "docker-archive:$2:$1"; }`;

/** Debian 12 with this machine's Node.js, npm and npm registry. */
async function buildBases(): Promise<void> {
  await once(
    "debootstrap",
    `rm -rf "$FOLDER/base"
     DEBOOTSTRAP_DIR="$FOLDER/deb/usr/share/debootstrap" unshare --mount debootstrap --variant=minbase --include=libatomic1 bookworm "$FOLDER/base"`,
  );
  await once(
    "base-images",
    `${BUILDAH}
     npm=$(dirname "$(dirname "$(readlink -f "$(command -v npm)")")")
     cd "$FOLDER/base"
     rm -rf var/cache/apt/* var/lib/apt/lists/* usr/share/doc/* usr/share/locale/* usr/share/man/*/* dev/* usr/local/lib/npm
     cp "$FOLDER/bin/node" usr/local/bin/; cp -r "$npm" usr/local/lib/npm; ln -sf ../lib/npm/bin/npm-cli.js usr/local/bin/npm
     cp "\${NODE_EXTRA_CA_CERTS:-/etc/ssl/certs/ca-certificates.crt}" usr/local/etc/npm.crt
     printf 'registry=%s\\ncafile=/usr/local/etc/npm.crt\\n' "$(npm config get registry)" > usr/local/etc/npmrc
     printf 'FROM scratch\\nCOPY . /\\nENV PATH=/usr/local/bin:/usr/sbin:/usr/bin\\n' > "$FOLDER/base.Dockerfile"
     build -f "$FOLDER/base.Dockerfile" -t ${BASE_IMAGE} .
     mkdir -p "$FOLDER/pause"; cd "$FOLDER/pause"; cp "$FOLDER/deb/usr/bin/catatonit" pause
     printf 'FROM scratch\\nCOPY pause /\\nENTRYPOINT ["/pause", "-P"]\\n' > Dockerfile
     build -t ${PAUSE_IMAGE} .; save ${PAUSE_IMAGE} "$ARCHIVE"`,
    { ARCHIVE: ARCHIVES.pause },
  );
}

/** Packages a built checkout, and writes both image archives. */
export async function buildImages(root: string = projectRoot, tag: string = IMAGE.tag): Promise<void> {
  await buildBases();
  const name = `${IMAGE.repository}:${tag}`;
  await onMachine(
    "the image's build",
    `${BUILDAH}
     rm -rf "$FOLDER/context"; mkdir "$FOLDER/context"; cd "$FOLDER/context"
     cp "$ROOT/Dockerfile" "$ROOT/.dockerignore" .
     base=${BASE_IMAGE}
     # An earlier release has its own Node.js.
     if [ -d "$ROOT/.node" ]; then
       printf 'FROM %s\\nCOPY env /opt/node\\nENV PATH=/opt/node/bin:$PATH NPM_CONFIG_GLOBALCONFIG=/usr/local/etc/npmrc\\n' "$base" > "$FOLDER/own.Dockerfile"
       base=$base-${tag}; build --layers -f "$FOLDER/own.Dockerfile" -t "$base" "$ROOT/.node"
     fi
     PATH="$ROOT/.node/env/bin:$PATH" node "$ROOT/tooling/package/pack.mjs" --to "$PWD"
     build --layers --build-arg BASE_IMAGE="$base" -t ${name} .
     save ${name} "$ARCHIVE"`,
    { ROOT: root, ARCHIVE: ARCHIVES.redoubt },
  );
}
