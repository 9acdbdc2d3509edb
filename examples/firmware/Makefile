# SPDX-License-Identifier: Apache-2.0
CC = arm-none-eabi-gcc
CFLAGS = -mcpu=cortex-m3 -mthumb -Os -Wall
SOURCES = main.c uart.c
OPTIONS = --timelimit 30s

all: $(SOURCES:.c=.o)

$(SOURCES:.c=.o): board.h uart.h

verify:
	cpa-verify --cc $(CC) $(filter -m% -D% -I% -std=%,$(CFLAGS)) $(SOURCES) $(OPTIONS)

.PHONY: all verify
