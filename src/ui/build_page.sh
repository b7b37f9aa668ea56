#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Builds the web page, once for all presets: build_page.sh SOURCES FOLDER leaves it in FOLDER/dist. Where that cannot be done, the page
# that says so is taken, so that the server can be built without Node.js.
set -euo pipefail
sources=$1 folder=$2
missing=$(dirname "$sources")/missing
mkdir -p "$folder"
exec 9>"$folder/lock"
flock 9

without_page() {
    echo "the server will have no web page: $1"
    rm -rf "$folder/dist" "$folder/built"
    cp -r "$missing" "$folder/dist"
    exit 0
}

[ -f "$sources/package-lock.json" ] || without_page "$sources has no package-lock.json"
command -v node >/dev/null && command -v npm >/dev/null || without_page "node and npm are not installed"
node -e 'process.exit(Number(process.versions.node.split(".")[0]) < 18 ? 1 : 0)' || without_page "node is older than 18"

sum_of() { (cd "$sources" && find . \( -name node_modules -o -name dist \) -prune -o -type f -print0 | sort -z | xargs -0 sha256sum | sha256sum); }
sum=$(sum_of)
[ "$(cat "$folder/built" 2>/dev/null)" != "$sum" ] || exit 0

work=$folder/work
mkdir -p "$work"
# Installed packages stay from one build to the next.
find "$work" -mindepth 1 -maxdepth 1 ! -name node_modules ! -name packages.txt -exec rm -rf {} +
(cd "$sources" && tar -c --exclude=./node_modules --exclude=./dist .) | tar -x -C "$work"
cd "$work"
if ! cmp -s package-lock.json packages.txt; then
    rm -f packages.txt
    npm ci --no-audit --no-fund >"$folder/npm.log" 2>&1 || {
        tail -n 5 "$folder/npm.log"
        without_page "npm cannot install its packages ($folder/npm.log)"
    }
    cp package-lock.json packages.txt
fi
npm run build >"$folder/npm.log" 2>&1 || {
    tail -n 40 "$folder/npm.log" >&2
    exit 1
}
rm -rf "$folder/dist"
mv dist "$folder/dist"
echo "$sum" >"$folder/built"
