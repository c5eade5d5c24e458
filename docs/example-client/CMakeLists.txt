cmake_minimum_required(VERSION 3.25)
project(visits LANGUAGES CXX)

find_package(paddock 0.9 REQUIRED)

add_executable(visits main.cpp)
target_link_libraries(visits PRIVATE paddock::recipes)  # paddock::client is enough for one without recipes

add_executable(leader leader.cpp)
target_link_libraries(leader PRIVATE paddock::paddock)

add_executable(recipes recipes/main.cpp recipes/locks.cpp recipes/members.cpp recipes/shared.cpp recipes/watches.cpp)
target_link_libraries(recipes PRIVATE paddock::recipes)
