# The tests with real servers: the parts program, fault, cluster and e2e.
set(TESTS ${CMAKE_CURRENT_SOURCE_DIR})
set(CROCKET $<TARGET_FILE:crocket>)

# program/X.py or X.sh is the test program/X, and tools/X tests our scripts. A file may have a line "# label: patient", or be several
# tests, with lines "# test NAME[, patient]: ARGUMENT...".
file(GLOB SCRIPTS CONFIGURE_DEPENDS RELATIVE ${TESTS} server/program/*.py server/program/*.sh unit/tools/*.py unit/tools/*.sh)
foreach(SCRIPT ${SCRIPTS})
  set(RUN sh ${TESTS}/${SCRIPT} ${CROCKET})
  if(SCRIPT MATCHES "\\.py$")
    set(RUN ${TESTS}/harness/run ${CROCKET} ${TESTS}/${SCRIPT})
  endif()
  lines_of(ROWS ${SCRIPT} "^# test ")
  foreach(ROW ${ROWS})
    string(REGEX MATCH "^# test ([a-z0-9_]+)[, ]*([a-z]*): (.*)" ROW "${ROW}")
    separate_arguments(ARGUMENTS UNIX_COMMAND "${CMAKE_MATCH_3}")
    judged_test(program/${CMAKE_MATCH_1} ${RUN} ${ARGUMENTS} LABELS program ${CMAKE_MATCH_2})
  endforeach()
  if(NOT ROWS)
    lines_of(LABELS ${SCRIPT} "^# label: ")
    list(TRANSFORM LABELS REPLACE "# label: " "")
    string(REGEX REPLACE "^[a-z]+/(.*)\\.[a-z]+$" "\\1" NAME ${SCRIPT})
    judged_test(${NAME} ${RUN} LABELS program ${LABELS})
  endif()
endforeach()
judged_test(program/growth ${TESTS}/harness/run ${CROCKET} ${TESTS}/bench/growth --short LABELS program)

# Six ranges of a thousand ports for the parts of e2e, and one port for fault. All lie below those that the kernel gives to connections.
set(PORT $ENV{CROCKET_E2E_PORT_BASE} 30000)
list(GET PORT 0 PORT)
foreach(AT 1 0 -1 -2 -3 -4)
  math(EXPR FIRST "${PORT} + ${AT} * 1000")
  list(APPEND RANGES "{\"id\": \"${FIRST}\"}")
endforeach()
list(JOIN RANGES ", " RANGES)
file(WRITE ${CMAKE_BINARY_DIR}/ports.json "{\"version\": {\"major\": 1, \"minor\": 0}, \"local\": [{\"ports\": [${RANGES}]}]}\n")
set(CTEST_RESOURCE_SPEC_FILE ${CMAKE_BINARY_DIR}/ports.json PARENT_SCOPE)
math(EXPR FAULT_PORT "${FIRST} - 89")

function(fault_test NAME FORM PROGRAM)
  judged_test(${NAME} ${PROGRAM} --crocket ${CROCKET} --data ${CMAKE_SOURCE_DIR}/build/fault --port ${FAULT_PORT} ${ARGN} LABELS fault ${FORM}
              PROPERTIES RESOURCE_LOCK fault)
endfunction()
set(MEMORY 256)
set(PLAIN_BUILD ${CMAKE_BINARY_DIR})
set(FAST_CROCKET ${CMAKE_SOURCE_DIR}/build/release/crocket)
if(CROCKET_ASAN OR CROCKET_TSAN)
  set(MEMORY 0) # sanitizers reserve more than there is
  set(PLAIN_BUILD ${CMAKE_SOURCE_DIR}/build/dev) # Python loads libcrocket, and has no sanitizer
  set(FAST_CROCKET ${CROCKET})
endif()
set(CROWD crowd --idle 1000 --slow 100 --factor 100 --memory ${MEMORY}) # other tests use the processors: the time of sends says little
fault_test(fault/kill short fault_kill --cycles 3 --fresh 3)
fault_test(fault/power short fault_kill --cycles 3 --fresh 3 --power ext4)
fault_test(fault/crowd short ${CROWD} --seconds 4)
fault_test(fault-long/kill patient fault_kill --cycles 10 --fresh 5)
fault_test(fault-long/kill-async patient fault_kill --cycles 6 --fresh 6 --async)
fault_test(fault-long/power patient fault_kill --cycles 6 --fresh 6 --power ext4)
fault_test(fault-long/power-control patient fault_kill --cycles 6 --fresh 6 --power ext4 --async)
fault_test(fault-long/crowd patient ${CROWD} --seconds 10)
fault_test(fault-long/flood patient ${TESTS}/server/fault/flood.sh --seconds 6 --core 25 --busy) # a quarter of a core leaves enough for the producers

function(scenario_test NAME FORM SCENARIO)
  judged_test(${NAME} env PYTHONPATH=${TESTS}:${CMAKE_SOURCE_DIR}/tools python3 -B -m server.campaign ${SCENARIO} --crocket ${CROCKET} --built ${PLAIN_BUILD}
              --data build/${NAME} ${ARGN} LABELS cluster ${FORM} PROPERTIES WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
endfunction()
set(FAULTS cluster --built ${CMAKE_BINARY_DIR} --results= --fault kill --fault isolate) # its clients have the sanitizer, too
scenario_test(campaign/faults short ${FAULTS} --cycles 2 --longest-ms 2000)
scenario_test(campaign/matrix "" matrix full-stop:cluster rolling-restart:cluster master-dies:acting-slave)
scenario_test(campaign-long/faults patient ${FAULTS} --cycles 4 --longest-ms 4000 --fault freeze --fault unplug --fault full --fault eio)
scenario_test(campaign-long/matrix patient matrix expiry-with-tier partition replace-machines)
scenario_test(campaign/clients short clients dies --rows java4,java5,spring,go,java-sdk,go-sdk,python-sdk,node,python,http) # Rust compiles for minutes
if(CROCKET_ASAN OR CROCKET_TSAN) # each then fills two processors, and would starve the tests beside it
  set_tests_properties(campaign/matrix campaign/clients PROPERTIES RUN_SERIAL ON)
endif()
foreach(COLUMN idle dies hangs cut-off rolling-restart planned-restart restart-of-all scale)
  scenario_test(campaign-long/clients-${COLUMN} patient clients ${COLUMN})
  set_tests_properties(campaign-long/clients-${COLUMN} PROPERTIES RESOURCE_LOCK clients) # each has thirteen clients
endforeach()
scenario_test(campaign-long/clients-balancer patient clients dies hangs cut-off --balancer --rows java-sdk,go-sdk,go-sdk-5.1.2,python-sdk,node,rust)
scenario_test(campaign-long/clients-service patient clients unplugged --balancer silent --rows java-sdk,go-sdk,python-sdk,node)
scenario_test(campaign-long/lanes patient lanes)
scenario_test(campaign-long/identity patient identity)
scenario_test(campaign/floods short floods failover)
scenario_test(campaign-long/floods patient floods)
set_tests_properties(campaign-long/floods PROPERTIES TIMEOUT 2400)
scenario_test(campaign-long/matrix-floods patient matrix flood flood-refused --at-once 2)
scenario_test(campaign-long/troubles patient troubles --short --set slowMasterStepsAside=false # other tests share the processors
              certificate-expires slave-killed subscriptions-differ)
foreach(WHAT disk card processor)
  scenario_test(campaign-long/slow-${WHAT} patient half-dead ${WHAT} --short)
  set_tests_properties(campaign-long/slow-${WHAT} PROPERTIES RUN_SERIAL ON)
endforeach()
set_tests_properties(fault-long/flood PROPERTIES RUN_SERIAL ON)

# e2e/parts/X.sh is e2e-long/X, and e2e/X if it has a short form. run.sh ends a part that hangs before ctest does, and shows where.
# Java ignores TMPDIR, and parts compare its output with ours.
file(GLOB PARTS CONFIGURE_DEPENDS e2e/parts/*.sh)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PARTS})
function(e2e_tests FOLDER FORM IS_QUICK PROGRAM)
  set(RUN CROCKET_E2E_QUICK=${IS_QUICK} ${TESTS}/e2e/run.sh)
  execute_process(COMMAND env ${RUN} --costs OUTPUT_VARIABLE ROWS COMMAND_ERROR_IS_FATAL ANY)
  string(REPLACE "\n" ";" ROWS "${ROWS}")
  foreach(ROW ${ROWS})
    separate_arguments(ROW)
    list(POP_FRONT ROW PART IS_ALONE)
    list(APPEND COST_${FOLDER}/${PART} ${ROW})
    judged_test(${FOLDER}/${PART} env -u TMPDIR CROCKET=${PROGRAM} CROCKET_E2E_RUN=${PART} ${RUN} ${PART} LABELS e2e ${FORM}
                PROPERTIES WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} RESOURCE_GROUPS ports:1 RUN_SERIAL ${IS_ALONE} TIMEOUT 7200)
  endforeach()
endfunction()
e2e_tests(e2e short yes ${CROCKET})
e2e_tests(e2e-long patient no ${FAST_CROCKET})
