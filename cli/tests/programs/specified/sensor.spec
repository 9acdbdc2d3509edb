# SPDX-License-Identifier: Apache-2.0
sensor_open(name): reads string name; returns null or new handle sensor
sensor_read(sensor, samples, room): uses handle sensor sensor; writes samples[room]; returns -1..room
sensor_close(sensor): frees handle sensor sensor
fatal(format, ...): prints format; exits
