# SPDX-License-Identifier: Apache-2.0
# <termios.h> and <pty.h>.

tcgetattr(file, settings): writes *settings; returns -1..0
tcsetattr(file, moment, settings): reads *settings; returns -1..0
tcgetwinsize(file, size): writes *size; returns -1..0
tcsetwinsize(file, size): reads *size; returns -1..0
tcdrain(file): returns -1..0
tcflow, tcflush, tcsendbreak(file, argument): returns -1..0
tcgetsid(file): returns -1..
cfgetispeed, cfgetospeed, cfgetibaud, cfgetobaud(settings): reads *settings; keeps errno
cfsetispeed, cfsetospeed, cfsetspeed, cfsetibaud, cfsetobaud, cfsetbaud(settings, speed):
    updates *settings; returns -1..0
cfmakeraw(settings): updates *settings; keeps errno

# The manual gives no bound for the name; glibc's buffer for it has PATH_MAX bytes.
openpty(master, slave, name, settings, size): writes *master; writes *slave; may write name?[4096];
    reads *settings?; reads *size?; returns -1..0; changes descriptors
forkpty(master, name, settings, size): writes *master; may write name?[4096]; reads *settings?;
    reads *size?; returns -1..; changes descriptors; changes signals; changes process
login_tty(file): returns -1..0; changes descriptors
