# Warnings, hardening and sanitizers, the same for every target.
if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "Debug, Release, RelWithDebInfo, None" FORCE)
endif()

# Rows of tables may leave out their last columns.
set(CROCKET_WARNINGS
    -Wall -Wextra -Wshadow -Wpointer-arith -Wstrict-prototypes -Wmissing-prototypes -Wwrite-strings
    -Wundef -Wformat=2 -Wcast-qual -Wvla -Wold-style-definition -Wno-unused-parameter
    -Wno-missing-field-initializers)
if(CROCKET_WERROR)
  list(APPEND CROCKET_WARNINGS -Werror)
endif()
set(CROCKET_COMPILE_OPTIONS ${CROCKET_WARNINGS} -fvisibility=hidden -fno-omit-frame-pointer -fno-strict-aliasing
    -ffile-prefix-map=${CMAKE_SOURCE_DIR}/= -D_GNU_SOURCE)
set(CROCKET_LINK_OPTIONS "")

if(CMAKE_BUILD_TYPE STREQUAL "Release")
  list(APPEND CROCKET_COMPILE_OPTIONS -O2 -g1 -fstack-protector-strong -fstack-clash-protection -ffunction-sections -fdata-sections)
  if(NOT CMAKE_C_FLAGS MATCHES "_FORTIFY_SOURCE") # a distribution's own level counts
    list(APPEND CROCKET_COMPILE_OPTIONS -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
  endif()
  list(APPEND CROCKET_LINK_OPTIONS -Wl,--gc-sections -Wl,-z,relro,-z,now)
  set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ${CROCKET_LTO})
  set(CMAKE_C_FLAGS_RELEASE "")
elseif(CMAKE_BUILD_TYPE STREQUAL "Debug")
  list(APPEND CROCKET_COMPILE_OPTIONS -O1 -g)
  # Each change links large programs again: the fastest linker that is there does it.
  include(CheckLinkerFlag)
  foreach(LINKER mold lld gold)
    if(LINKER STREQUAL gold AND (CROCKET_ASAN OR CROCKET_TSAN))
      break()
    endif()
    check_linker_flag(C -fuse-ld=${LINKER} HAS_${LINKER})
    if(HAS_${LINKER})
      list(APPEND CROCKET_LINK_OPTIONS -fuse-ld=${LINKER})
      break()
    endif()
  endforeach()
endif()
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
  # Assertions protect stored messages from our own mistakes: they stay on in every build.
  list(APPEND CROCKET_COMPILE_OPTIONS -UNDEBUG)
endif()
if(CROCKET_ASAN OR CROCKET_TSAN)
  # A report needs only lines, and the rest of the debug information takes a fifth of the build's time.
  list(APPEND CROCKET_COMPILE_OPTIONS -g1)
endif()
if((CROCKET_ASAN OR CROCKET_TSAN) AND CMAKE_C_COMPILER_ID STREQUAL "GNU")
  # Instrumentation hides the ranges that this warning judges by.
  list(APPEND CROCKET_COMPILE_OPTIONS -Wno-format-truncation)
endif()
if(CROCKET_ASAN)
  list(APPEND CROCKET_COMPILE_OPTIONS -fsanitize=address,undefined -fno-sanitize-recover=all)
  list(APPEND CROCKET_LINK_OPTIONS -fsanitize=address,undefined)
endif()
if(CROCKET_TSAN)
  list(APPEND CROCKET_COMPILE_OPTIONS -fsanitize=thread)
  list(APPEND CROCKET_LINK_OPTIONS -fsanitize=thread)
endif()
if(CROCKET_FUZZ)
  list(APPEND CROCKET_COMPILE_OPTIONS -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all)
  list(APPEND CROCKET_LINK_OPTIONS -fsanitize=address,undefined)
endif()
# The sources know sanitizers by gcc's macros, which only the newest clang has.
if(CMAKE_C_COMPILER_ID MATCHES Clang AND (CROCKET_ASAN OR CROCKET_FUZZ))
  list(APPEND CROCKET_COMPILE_OPTIONS -D__SANITIZE_ADDRESS__=1)
elseif(CMAKE_C_COMPILER_ID MATCHES Clang AND CROCKET_TSAN)
  list(APPEND CROCKET_COMPILE_OPTIONS -D__SANITIZE_THREAD__=1)
endif()
if(CROCKET_COVERAGE)
  list(APPEND CROCKET_COMPILE_OPTIONS --coverage -O0)
  list(APPEND CROCKET_LINK_OPTIONS --coverage)
endif()

# A missing symbol must fail the link, not the program that loads the library. clang leaves the symbols of its sanitizers to that program.
set(CROCKET_LIBRARY_OPTIONS "")
if(NOT (CMAKE_C_COMPILER_ID MATCHES Clang AND "${CMAKE_C_FLAGS};${CROCKET_COMPILE_OPTIONS}" MATCHES -fsanitize=))
  set(CROCKET_LIBRARY_OPTIONS -Wl,-z,defs)
endif()

find_program(CCACHE ccache NO_CACHE)
if(CROCKET_CCACHE AND CCACHE)
  # With relative paths one cache serves all checkouts. The map keeps the names of files in the program as they are without ccache.
  set(CMAKE_C_COMPILER_LAUNCHER env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} ${CCACHE})
  file(RELATIVE_PATH TO_SOURCES ${CMAKE_BINARY_DIR} ${CMAKE_SOURCE_DIR}/src)
  string(REGEX REPLACE "src$" "" TO_SOURCES ${TO_SOURCES})
  list(APPEND CROCKET_COMPILE_OPTIONS -ffile-prefix-map=${TO_SOURCES}=)
endif()

function(crocket_target NAME)
  target_compile_options(${NAME} PRIVATE ${CROCKET_COMPILE_OPTIONS})
  target_link_options(${NAME} PRIVATE ${CROCKET_LINK_OPTIONS})
endfunction()
