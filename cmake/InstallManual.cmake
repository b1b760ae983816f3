# Installs the manual below the folder TO: README.md, docs, the examples, and the files that they name, all at their places in SOURCE, so that links lead
# to them.
# Part of "cmake --install"; packaging/image/tree runs it with "cmake -P".
cmake_policy(VERSION 3.22)
get_filename_component(SOURCE ${SOURCE} ABSOLUTE)
file(GLOB PAGES ${SOURCE}/README.md ${SOURCE}/docs/*.md ${SOURCE}/docs/zh/*.md ${SOURCE}/examples/README.md)
file(GLOB FILES ${SOURCE}/examples/topics.sh ${SOURCE}/examples/java/pom.xml ${SOURCE}/examples/node/package.json ${SOURCE}/examples/go/go.*)
list(APPEND FILES ${PAGES})
foreach(PAGE ${PAGES})
  get_filename_component(FOLDER ${PAGE} DIRECTORY)
  file(READ ${PAGE} TEXT)
  string(REPLACE "](" "<link>" TEXT "${TEXT}") # brackets have a meaning in CMake's lists
  string(REGEX MATCHALL "<link>[^]#): ;]+" LINKS "${TEXT}")
  foreach(LINK ${LINKS})
    string(REPLACE "<link>" "" LINK ${LINK})
    get_filename_component(FILE ${FOLDER}/${LINK} ABSOLUTE)
    if(EXISTS ${FILE})
      list(APPEND FILES ${FILE})
    endif()
  endforeach()
endforeach()
list(REMOVE_DUPLICATES FILES)
list(REMOVE_ITEM FILES ${SOURCE}/LICENSE ${SOURCE}/NOTICE) # installed with those of the libraries
foreach(FILE ${FILES})
  file(RELATIVE_PATH NAME ${SOURCE} ${FILE})
  get_filename_component(FOLDER ${TO}/${NAME} DIRECTORY)
  file(INSTALL ${FILE} DESTINATION ${FOLDER} USE_SOURCE_PERMISSIONS)
endforeach()
