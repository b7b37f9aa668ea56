#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Builds the web UI once for all presets: `build_page.sh SOURCES DIRECTORY` writes it to DIRECTORY/dist. If Node.js or the npm packages
# are unavailable, it installs a placeholder page instead, so that the server still builds.
set -euo pipefail
sources=$1 directory=$2
missing=$(dirname "$sources")/missing
mkdir -p "$directory"
exec 9>"$directory/lock"
flock 9

use_placeholder() {
    echo "the server will have no web UI: $1"
    rm -rf "$directory/dist" "$directory/built"
    cp -r "$missing" "$directory/dist"
    exit 0
}

[ -f "$sources/package-lock.json" ] || use_placeholder "$sources has no package-lock.json"
command -v node >/dev/null && command -v npm >/dev/null || use_placeholder "node and npm are not installed"
node -e 'process.exit(Number(process.versions.node.split(".")[0]) < 18 ? 1 : 0)' || use_placeholder "node is older than 18"

sum_of() { (cd "$sources" && find . \( -name node_modules -o -name dist \) -prune -o -type f -print0 | sort -z | xargs -0 sha256sum | sha256sum); }
sum=$(sum_of)
[ "$(cat "$directory/built" 2>/dev/null)" != "$sum" ] || exit 0

work=$directory/work
mkdir -p "$work"
# The installed packages are reused by the next build.
find "$work" -mindepth 1 -maxdepth 1 ! -name node_modules ! -name packages.txt -exec rm -rf {} +
(cd "$sources" && tar -c --exclude=./node_modules --exclude=./dist .) | tar -x -C "$work"
cd "$work"
if ! cmp -s package-lock.json packages.txt; then
    rm -f packages.txt
    npm ci --no-audit --no-fund >"$directory/npm.log" 2>&1 || {
        tail -n 5 "$directory/npm.log"
        use_placeholder "npm could not install the packages ($directory/npm.log)"
    }
    cp package-lock.json packages.txt
fi
npm run build >"$directory/npm.log" 2>&1 || {
    tail -n 40 "$directory/npm.log" >&2
    exit 1
}
rm -rf "$directory/dist"
mv dist "$directory/dist"
echo "$sum" >"$directory/built"
