#!/bin/sh
# "crocket help PAGE" shows each page of docs/, and messages name only pages that are there. usage: manual.sh CROCKET
set -u
crocket=$1
top=$(cd "$(dirname "$0")/../../.." && pwd)
failed=0
wrong() { echo "$*" && failed=1; }

list=$("$crocket" help)
for file in "$top"/docs/*.md; do
    page=$(basename "$file" .md)
    [ "$page" != README ] || continue
    title=$(sed -n 's/^# //p' "$file" | head -n 1)
    printf '%s\n' "$list" | grep -qE "^  $page +$title\$" || wrong "crocket help does not list $page with its title"
    [ "$("$crocket" help "$page" | head -n 1)" = "$title" ] || wrong "crocket help $page does not begin with its title"
done
parts=$(printf '%s\n' "$list" | sed -n 's/^ \([A-Z]\)/\1/p' | tr '\n' ,)
[ "$parts" = 'Learn,Build applications,Operate,Come from RocketMQ,Look up,' ] || wrong "the parts of the manual are $parts: does docs/README.md list each page?"
[ "$("$crocket" help docs/cluster.md)" = "$("$crocket" help cluster)" ] || wrong 'the path of a page shows another page'

# The subjects that people look for lead to their pages.
[ "$("$crocket" help DLQ)" = "$("$crocket" help consumer-groups)" ] || wrong 'the name DLQ does not lead to consumer-groups'
grep -v '^#' "$top/docs/other-names.txt" | while read -r page others; do
    for other in $others; do
        [ "$("$crocket" help "$other")" = "$("$crocket" help "$page")" ] || echo "the name $other does not lead to $page"
        printf '%s\n' "$list" | grep "^  $other "
    done
done | grep . && wrong 'these other names of pages lead elsewhere, or hide a subcommand or page'

# The subcommands are grouped by task, and the everyday ones come first.
[ "$(printf '%s\n' "$list" | sed -n '/^get started:$/,/^$/s/^  \([a-z]*\) .*/\1/p' | paste -sd ' ')" = 'server send tail consume' ] || wrong 'the help begins otherwise'
printf '%s\n' "$list" | grep '.\{101\}' && wrong 'these lines of the help are too wide'
"$crocket" help xyz 2>&1 | grep -i 'did you mean' && wrong 'a word that resembles nothing gets a suggestion'

# A subcommand with this name comes first.
"$crocket" help send | grep -q '^usage: crocket send' || wrong 'crocket help send does not explain the subcommand'
said=$("$crocket" help clutser 2>&1)
[ $? = 2 ] && [ "${said#*did you mean cluster?}" != "$said" ] || wrong "for a page that is not there it says: $said"

if grep -rnE --include='*.c' '"[^"]*docs/[a-z-]+\.md' "$top/src"; then wrong 'these messages name files: users have "crocket help PAGE"'; fi
for word in $(grep -rhoE --include='*.c' 'crocket help [a-z-]+' "$top/src" | cut -d' ' -f3 | sort -u); do
    "$crocket" help "$word" >/dev/null 2>&1 || wrong "a message says \"crocket help $word\", which shows nothing"
done

# The README has the present version, and only upgrades.md names others.
version=$("$crocket" --version | cut -d' ' -f2)
for page in README.md docs/zh/README.md CHANGELOG.md; do
    grep -qFw "$version" "$top/$page" || wrong "$page does not name the version, $version"
done
releases=$({ sed -n 's/^[0-9a-f]* //p' "$top/tests/releases/commits.txt" && echo "$version"; } | sed 's/\./\\./g' | paste -sd '|')
grep -rnIoE "(^|[^0-9.])($releases)\b" "$top/README.md" "$top/docs" --exclude=upgrades.md | grep -v "/README.md:.*$version" &&
    wrong 'these pages name a release: move that to CHANGELOG.md'

# The manual's code for Spring is that of the example, which e2e:examples runs.
example=$(cd "$top/examples/spring" && sed 's/^ *//' pom.xml src/main/resources/application.properties src/main/java/shop/Shop.java)
sed -n '/^## Spring Boot/,/^## /p; /^## Speed and failover/,/^## /p' "$top/docs/java.md" | sed -nE '/^```(xml|properties|java)/,/^```$/{/^```/d;s/^ *//;p;}' |
    grep -vxF "$example" && wrong 'these lines of docs/java.md are not in examples/spring'

# Packages have the pages, and what they link to.
installed=$(mktemp -d)
trap 'rm -rf "$installed"' EXIT
cmake -DSOURCE="$top" -DTO="$installed" -P "$top/cmake/InstallManual.cmake" >/dev/null || wrong 'the manual cannot be installed'
[ -f "$installed/docs/cluster.md" ] && [ -f "$installed/packaging/gateway/nginx.conf" ] || wrong 'files of the manual are not installed'
"$top/tools/check-links" "$installed" | grep -E '^(README|docs/(zh/)?[^/]*|examples/README)\.md' | grep -vE ' [./]*(LICENSE|NOTICE) ' && wrong 'these links of installed pages lead nowhere'

# In a terminal the page goes through the pager.
if command -v script >/dev/null; then
    PAGER='sed s/^/paged:/' script -qec "$crocket help glossary" /dev/null | grep -q '^paged:Glossary' || wrong 'PAGER is not used in a terminal'
    PAGER=/missing script -qec "$crocket help glossary" /dev/null | grep -q '^Glossary' || wrong 'without a pager the page is not shown'
else
    echo 'skipped: the pager: it needs script'
fi
exit $failed
