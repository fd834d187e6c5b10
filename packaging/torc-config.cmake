# find_package(torc) reads this file. It defines the target torc::torc, the shared libtorc.
if(CMAKE_VERSION VERSION_LESS 4.4)
  set(torc_FOUND FALSE)
  set(torc_NOT_FOUND_MESSAGE "torc needs CMake 4.4 or later, but this is ${CMAKE_VERSION}.")
elseif(NOT TARGET torc::torc)
  block()
    cmake_policy(VERSION 4.4.0)
    file(REAL_PATH "${CMAKE_CURRENT_LIST_DIR}" here)
    cmake_path(SET lib NORMALIZE "${here}/../../")
    cmake_path(SET headers NORMALIZE "${lib}/../include")
    add_library(torc::torc SHARED IMPORTED)
    set_target_properties(torc::torc PROPERTIES
      IMPORTED_LOCATION "${lib}libtorc.so.0"
      INTERFACE_INCLUDE_DIRECTORIES "${headers}")
  endblock()
endif()
