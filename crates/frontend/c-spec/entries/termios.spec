# SPDX-License-Identifier: Apache-2.0
# <termios.h> and <pty.h>.

struct termios: inspects c_iflag, c_oflag, c_cflag, c_lflag, c_line, c_cc

tcgetattr(file, settings): writes *settings; returns -1..0
tcsetattr(file, moment, settings): reads *settings; returns -1..0
tcgetwinsize(file, size): writes *size; returns -1..0
tcsetwinsize(file, size): reads *size; returns -1..0
tcdrain(file): returns -1..0
tcflow, tcflush, tcsendbreak(file, argument): returns -1..0
tcgetsid(file): returns -1..
cfgetispeed, cfgetibaud(settings): reads *settings; keeps errno; inspects c_cflag of settings;
    may inspect c_iflag of settings
cfgetospeed, cfgetobaud(settings): reads *settings; keeps errno;
    inspects c_cflag of settings
# These change some bits. Whether the others matter depends on what the program does next.
cfsetispeed, cfsetospeed, cfsetspeed, cfsetibaud, cfsetobaud, cfsetbaud(settings, speed):
    updates *settings; returns -1..0; may inspect all of settings
cfmakeraw(settings): updates *settings; keeps errno; may inspect all of settings

# The manual gives no bound for the name; glibc's buffer for it has PATH_MAX bytes.
openpty(master, slave, name, settings, size): writes *master; writes *slave; may write name?[4096];
    reads *settings?; reads *size?; returns -1..0; changes descriptors
forkpty(master, name, settings, size): writes *master; may write name?[4096]; reads *settings?;
    reads *size?; returns -1..; changes descriptors; changes signals; changes process
login_tty(file): returns -1..0; changes descriptors
