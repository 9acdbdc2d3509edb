cmake_minimum_required(VERSION 3.13)
project(settings C)

add_executable(settings settings.c)
