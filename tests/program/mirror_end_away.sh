#!/bin/sh
# "mirror end" refuses while a broker is away that may have messages which the other region lacks.
# usage: mirror_end_away.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
. "$(dirname "$0")/two_regions"

pairs=east=west,e2=w2
region east $east
region west $west
broker w2 127.0.0.5 $west
broker e2 127.0.0.4 $east
away=${servers##* }
topic $east orders
mirror --topics orders
send $east 1 8
await '8 different' stored $west
kill "$mirror" "$away"
wait "$mirror" "$away"

ending() { "$crocket" mirror end --from $east --to $west --brokers $pairs --topics orders --yes; }
await 'nothing was changed, as broker e2 of' ending
says '8 different' stored $west
