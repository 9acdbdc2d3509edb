# SPDX-License-Identifier: Apache-2.0
CC = arm-none-eabi-gcc
CFLAGS = -mcpu=cortex-m3 -mthumb -Os -Wall -ffreestanding
SOURCES = main.c uart.c
OPTIONS = --steplimit 8G --stop-on-fail

firmware.elf: startup.c $(SOURCES) board.h uart.h board.ld
	$(CC) $(CFLAGS) -nostdlib -T board.ld $(filter %.c,$^) -o $@

verify:
	cpa-verify --cc $(CC) $(filter -m% -D% -I% -std=%,$(CFLAGS)) $(SOURCES) $(OPTIONS)

.PHONY: verify
