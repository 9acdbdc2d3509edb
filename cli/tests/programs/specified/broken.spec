# SPDX-License-Identifier: Apache-2.0
sensor_read(sensor, samples, room): writes samples[size]
