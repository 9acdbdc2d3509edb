// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <termios.h>
#include <unistd.h>

static char buffer[300] = "####";
static struct winsize window = {1, 2, 3, 4};
static struct termios settings;
static int file;

#define WITH_TERMINAL see((file = open("/dev/ptmx", O_RDWR | O_NOCTTY)) < 0),

static void cases(void) {
  CASE SEE(ioctl, -1, TIOCGWINSZ, &window), SEE(ioctl, 1, TIOCGWINSZ, &window), see_bytes(&window, 8);
  CASE WITH_TERMINAL see(CALL(ioctl, file, TIOCGWINSZ, &window)), see_bytes(&window, 8);
  CASE SEE(tcgetattr, 1, &settings), SEE(tcsetattr, 1, TCSANOW, &settings), SEE(tcsetattr, 1, 3, &settings);
  CASE WITH_TERMINAL SEE(tcgetattr, file, &settings), SEE(tcsetattr, file, TCSAFLUSH, &settings);
  CASE see(CALL(getrandom, buffer, 2, 0)), see_bytes(buffer, 3), SEE(getrandom, buffer, 0, 0), SEE(getrandom, buffer, 1, 99);
  CASE see(CALL(getentropy, buffer, 1)), see_bytes(buffer, 2), SEE(getentropy, buffer, 0), SEE(getentropy, buffer, 257);
}
