# The long jobs that are no test of this build: searches with new seeds, other compilers and sanitizers, and the ways to install.

# dev_job(NAME COMMAND): a line for the shell. It has the machine for itself, because it builds, or fills all cores.
function(dev_job NAME COMMAND)
  if(NOT COST_${NAME})
    set(COST_${NAME} 400 800)
  endif()
  judged_test(${NAME} env CROCKET_TEST_RESULTS=build/long/${NAME} sh -c "${COMMAND}" LABELS job patient
              PROPERTIES WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} RUN_SERIAL ON TIMEOUT 3600)
endfunction()

# shared_job(NAME N COMMAND): the jobs NAME-1 to NAME-N. Each has its number in place of @K@, and N in place of @N@.
function(shared_job NAME N COMMAND)
  foreach(K RANGE 1 ${N})
    string(CONFIGURE "${COMMAND}" LINE @ONLY)
    dev_job(${NAME}-${K} "${LINE}")
  endforeach()
endfunction()

foreach(NAME store group model deliveries)
  dev_job(search/${NAME} "./dev search ${NAME} --minutes 2")
endforeach()
dev_job(search/soak "CROCKET=${RELEASE} tests/e2e/soak.sh 480")

foreach(SOURCE ${FUZZ_TARGETS})
  string(REGEX REPLACE ".*/fuzz_(.*)\\.c" "\\1" WHAT ${SOURCE})
  if(NOT COST_fuzzing/${WHAT})
    set(COST_fuzzing/${WHAT} 20 16)
  endif()
  judged_test(fuzzing/${WHAT} ${TESTS}/unit/fuzz/search.sh ${WHAT} 20 LABELS job patient)
endforeach()

# Programs with a mutant are meant to crash, which would fail the job.
set(MUTANTS "env -u CROCKET_CRASH_LOG ./dev search mutants")
shared_job(mutants/unit 4 "${MUTANTS} unit @K@/@N@")
shared_job(mutants/store 2 "${MUTANTS} store @K@/@N@")
shared_job(mutants/group 4 "${MUTANTS} group @K@/@N@")
dev_job(mutants/cluster "${MUTANTS} cluster")

set(SHARE "awk 'NR % @N@ == @K@ - 1'")
shared_job(tsan/unit 2 "./dev test --tsan $(./dev test --tsan --list unit | ${SHARE})")
shared_job(tsan/program 2 "./dev test --tsan $(./dev test --tsan --list program | grep ^program/ | ${SHARE})")
dev_job(asan/clients "./dev test --asan campaign/matrix campaign/clients")
# Starved threads have shown real defects, so one run books each core three times.
dev_job(overload/unit-and-program "CTEST_PARALLEL_LEVEL=$(($(nproc) * 30)) ./dev test unit program")

foreach(NAME clang musl programs alerts workflow)
  dev_job(check/${NAME} "./dev check ${NAME}")
endforeach()
shared_job(check/analyzer 4 "./dev check tidy @K@/@N@")

dev_job(releases/programs tests/releases/run.sh)

foreach(NAME docker arm64 packages upgrade cloud)
  dev_job(install/${NAME} "./dev check ${NAME}")
endforeach()
dev_job(install/debian-readme "./dev check systems --steps advice,readme,single")
foreach(STEP pip linters package test)
  dev_job(install/debian-${STEP} "./dev check systems --steps ${STEP}")
endforeach()

file(GLOB KUBERNETES_PARTS CONFIGURE_DEPENDS install/kubernetes/parts/[a-z]*.py)
foreach(PART ${KUBERNETES_PARTS})
  cmake_path(GET PART STEM PART)
  dev_job(kubernetes/${PART} "CROCKET=${RELEASE} tests/install/kubernetes/run.sh ${PART}")
endforeach()
