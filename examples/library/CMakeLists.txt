# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 3.13)
project(tally C)
add_library(tally tally.c)
add_executable(tally-test test.c)
target_link_libraries(tally-test tally)
