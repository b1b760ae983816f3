#!/bin/sh
# The scripts of "./dev check" that look at functions, headers, names and links: each finds what is wrong in a small tree, and nothing else.
set -u
tools=$(dirname "$0")/../../../tools
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
mkdir -p "$root/src/a" "$root/tests/unit"

# function NAME LINES: with so many lines, from the name to the closing brace
function_of() {
    printf 'int %s(void)\n{\n' "$1"
    yes '    step();' | head -n $(($2 - 3))
    printf '}\n\n'
}
{
    printf '#include "a/used.h"\n\n'
    function_of just_right 70
    function_of too_long 71
    printf '/* int never_called(void) is called here: never_called() */\n'
    function_of never_called 5
    function_of only_tested 5
    function_of called 5
    printf 'static int (*const table[])(void) = {just_right, too_long, called};\n'
} >"$root/src/a/code.c"
printf 'int just_right(void);\nint too_long(void);\nint called(void);\nint never_called(void);\nint only_tested(void);\n' >"$root/src/a/used.h"
printf 'int nobody(void);\n' >"$root/src/a/forgotten.h"
printf '#include "a/used.h"\nint main(void)\n{\n    return only_tested();\n}\n' >"$root/tests/unit/test.c"

bad=0
# finds SCRIPT EXPECTED: the places it names, and exit code 1
finds() {
    found=$("$tools/$1" "$root" | sort)
    "$tools/$1" "$root" >"$root/out" && { echo "$1 ended with 0"; bad=1; }
    [ "$found" = "$2" ] || { printf '%s found:\n%s\ninstead of:\n%s\n' "$1" "$found" "$2"; bad=1; }
}
finds check-long-functions 'src/a/code.c:74: too_long has 71 lines, more than 70'
finds check-unused 'src/a/code.c:147: nothing calls never_called
src/a/code.c:153: nothing calls only_tested
src/a/forgotten.h: nothing includes it'

printf 'struct reader {\n    enum kind { ONE } kind;\n};\n/* struct used {\n */\n' >"$root/src/a/a.h"
printf 'struct reader;\nstatic const struct reader {\n    enum kind kind;\n} none;\nstruct used {\n    int a;\n};\n' >"$root/src/a/b.h"
finds check-names 'src/a/a.h:1: reader is defined in another file, too
src/a/b.h:2: reader is defined in another file, too'

printf '# A page\n\n## Its part\n\n[good](#its-part) [elsewhere](http://localhost/) [bad](#no-part)\n```\n[code](nowhere.md)\n```\n[bad](nowhere.md)\n' >"$root/page.md"
finds check-links 'page.md:5: #no-part leads nowhere
page.md:9: nowhere.md leads nowhere'

printf 'int one(void)\n{\n    return 1;\n}\nint main(void)\n{\n    return one();\n}\n' >"$root/src/a/code.c"
rm "$root/src/a/a.h" "$root/src/a/b.h" "$root/src/a/forgotten.h" "$root/src/a/used.h" "$root/page.md"
for script in check-long-functions check-unused check-names check-links; do
    "$tools/$script" "$root" || { echo "$script finds something in a tree that is well"; bad=1; }
done
exit $bad
