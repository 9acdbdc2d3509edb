cmake_minimum_required(VERSION 3.13)
project(frame C)

add_library(frame src/frame.c src/log.c)
target_include_directories(frame PUBLIC include)
target_compile_definitions(frame PUBLIC FRAME_CAPACITY=4)
target_compile_options(frame PRIVATE -Wall -funsigned-char)
