// SPDX-License-Identifier: Apache-2.0
// Models of the functions that read from the terminal's driver and from the source of random bytes.
// What they yield is an input; another process may change a terminal at any time.

// Only for TIOCGWINSZ. A test harness gets the other requests too, and lets them fail.
int ioctl(int file, unsigned long request, ...) {
  if (request != 0x5413) return -1;
  __builtin_va_list arguments;
  __builtin_va_start(arguments, request);
  unsigned short *window = __builtin_va_arg(arguments, void *);
  __builtin_va_end(arguments);
  if (__status_of(file)) return -1;
  IF_USED(isatty socket) __expect_terminal(file, 1);
  window[0] = __VERIFIER_nondet_ushort(); // ws_row
  window[1] = __VERIFIER_nondet_ushort(); // ws_col
  window[2] = __VERIFIER_nondet_ushort(); // ws_xpixel
  window[3] = __VERIFIER_nondet_ushort(); // ws_ypixel
  return 0;
}

int tcgetattr(int file, struct termios *settings) {
  if (__status_of(file)) return -1;
  IF_USED(isatty socket) __expect_terminal(file, 1);
  __fill_termios(settings);
  return 0;
}

// The actions are TCSANOW, TCSADRAIN and TCSAFLUSH.
int tcsetattr(int file, int action, const struct termios *settings) {
  struct termios copy = *settings;
  if (action >= 0 && action <= 2) return __status_of(file);
  __set_errno(22); // EINVAL
  return -1;
}

// Without GRND_RANDOM (2), a request for at most 256 bytes is never cut short.
ssize_t getrandom(void *buffer, size_t count, unsigned flags) {
  __touch(buffer, count);
  if (__status()) return -1;
  size_t length = count > 256 || flags & 2 ? __VERIFIER_nondet_size_t() : count;
  if (length == 0 || length > count) length = count;
  for (size_t i = 0; i < length; i++) ((char *)buffer)[i] = __VERIFIER_nondet_char();
  return length;
}

int getentropy(void *buffer, size_t count) {
  if (count <= 256) return count > 0 && getrandom(buffer, count, 0) < 0 ? -1 : 0;
  __set_errno(5); // EIO
  return -1;
}
