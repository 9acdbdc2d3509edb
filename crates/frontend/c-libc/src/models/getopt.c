// SPDX-License-Identifier: Apache-2.0
// Models of <getopt.h>. As in glibc, options may follow operands, which are then moved behind them.
// Messages are not printed. Some tests cannot fail; they state invariants for the sake of proofs.

// Moves the arguments from `middle` to `end` before those from `start` to `middle`.
void __move_arguments(char **vector, int start, int middle, int end) {
  for (int next = middle; next < end; next++, start++) {
    for (int i = next; i > start; i--) {
      char *moved = vector[i];
      vector[i] = vector[i - 1];
      vector[i - 1] = moved;
    }
  }
}

_Bool __is_operand(const char *argument) { return argument[0] != '-' || !argument[1]; }

// Whether options end at the first operand. Proofs cover both cases; a counterexample must have the
// ordinary one.
_Bool __is_posixly_correct(void) {
  if (__choose_posixly_correct()) {
    __over_approximate("whether POSIXLY_CORRECT is set");
    return 1;
  }
  __note_posixly_correct(0);
  return 0;
}

// Advances `optind` to the next argument with options and returns 0, or else returns the result of
// `getopt`. The first character of the option string is the `mode`, which counts only if it `restarts`.
int __seek_option(int count, char **vector, char mode, _Bool restarts) {
  extern char *optarg;
  extern int optind;
  // The operands that have been passed.
  static int start, end;
  static _Bool stops_at_operand, returns_operands;
  if (restarts) {
    stops_at_operand = mode == '+';
    returns_operands = mode == '-';
  }
  int next = optind;
  if (next > count) return -1;
  if (restarts || end > next) end = next;
  if (restarts || start > end) start = end;
  if (start > 0 && start < end) __move_arguments(vector, start, end, next);
  start = next - (end - start);
  if (!stops_at_operand && !returns_operands && next < count && __is_operand(vector[next]) && !__is_posixly_correct())
    while (next < count && __is_operand(vector[next])) next++;
  end = next;
  if (next < count) {
    char *argument = vector[next];
    optind = next;
    if (argument[0] != '-' || !argument[1]) {
      if (!returns_operands) return -1;
      optarg = argument;
      optind++;
      return 1;
    }
    if (argument[1] != '-' || argument[2]) return 0;
    if (start > 0 && start <= next) __move_arguments(vector, start++, next, next + 1);
    end = count;
  }
  optind = start < 1 ? 1 : start < count ? start : count;
  return -1;
}

// glibc's own `optopt`, which each call copies to that of the program.
int *__rejected_option(void) {
  static int letter;
  return &letter;
}

// Records an error. Printing its message may fail.
void __reject_option(int letter) {
  extern int optopt;
  __clobber_errno();
  optopt = letter;
  IF_USED(optopt) *__rejected_option() = letter;
}

// With `W;` among the `letters`, `-W name` means `--name`. Sets `optarg` to the name, which may follow the
// letter directly `at` its end, and returns 256.
int __option_after_w(int count, char **vector, const char *letters, char *at) {
  extern char *optarg;
  extern int optind;
  if (!*at && optind >= count) {
    __reject_option('W');
    return *letters == ':' ? ':' : '?';
  }
  optarg = *at ? at : vector[optind];
  if (optind < count) optind++;
  return 256;
}

// The result of `getopt`. If the program `has_names` for options, it is -2 if one is at `optind`, and 256 if
// one is in `optarg`.
int __next_option(int count, char **vector, const char *letters, _Bool has_names) {
  extern char *optarg;
  extern int optind, optopt;
  // The position after the latest option, unless that had an argument. glibc looks there first, even
  // after the end of the options, until `optind` is set to 0.
  static char *rest;
  static _Bool has_started;
  IF_USED(optopt) optopt = *__rejected_option();
  if (count < 1) return -1;
  _Bool restarts = !has_started || optind == 0;
  if (!has_started) optopt = 0;
  if (optind == 0) optind = 1;
  // glibc tests only for equality, and reads on. What follows the vector decides whether it fails.
  if (optind > count) {
    __over_approximate("what follows the arguments of 'getopt' if 'optind' exceeds their number");
    __invalid_argument();
  }
  has_started = 1;
  optarg = 0;
  char mode = *letters, *at = restarts ? 0 : rest;
  if (mode == '+' || mode == '-') letters++;
  else if (__has_label("getopt", "__posix_getopt")) mode = '+';
  rest = at;
  if (!at || !*at) {
    int result = __seek_option(count, vector, mode, restarts);
    if (result) return result;
    if (optind >= count) return -1;
    at = vector[optind];
    if (*at != '-') return -1;
    at++;
    rest = 0;
    if (has_names && *at == '-') return -2;
  }
  char letter = *at;
  if (!letter) return -1;
  // The program has skipped the last argument within a group of options.
  IF_USED(ASSIGNED_OPTIND) if (optind >= count && optind < ~0u >> 1 && __unspecified("whether 'optind' exceeds the number of arguments")) optind++;
  at++;
  rest = at;
  if (!*at && optind < count) optind++;
  for (const char *known = letters; *known; known++) {
    if (*known != letter || letter == ':' || letter == ';') continue;
    IF_USED(W_OPTION) if (has_names && letter == 'W' && known[1] == ';') return rest = 0, __option_after_w(count, vector, letters, at);
    if (known[1] != ':') return *known;
    rest = 0;
    if (*at) {
      optarg = at;
      if (optind < count) optind++;
    } else if (known[2] != ':') {
      if (optind >= count) {
        __reject_option(letter);
        return *letters == ':' ? ':' : '?';
      }
      optarg = vector[optind++];
    }
    return *known;
  }
  __reject_option(letter);
  return '?';
}

int getopt(int count, char *const *vector, const char *letters) {
  extern int __last_option;
  extern char *__last_argument, *optarg;
  __last_option = __next_option(count, (char **)vector, letters, 0);
  __last_argument = optarg;
  return __last_option;
}

// The index of the option whose name starts with `length` given characters: the one that has no more,
// or else the only one. Returns -1 if there is none.
int __named_option(const struct option *options, const char *name, size_t length) {
  int found = -1;
  _Bool is_ambiguous = 0;
  for (int i = 0; options[i].name; i++) {
    if (strncmp(options[i].name, name, length)) continue;
    if (!options[i].name[length]) return i;
    if (found < 0) found = i;
    const struct option *one = options + found, *other = options + i;
    if (one->has_arg != other->has_arg || one->flag != other->flag || one->val != other->val) is_ambiguous = 1;
  }
  return is_ambiguous ? -1 : found;
}

int getopt_long(int count, char *const *vector, const char *letters, const struct option *options, int *index) {
  extern char *optarg;
  extern int optind;
  int result = __next_option(count, (char **)vector, letters, options != 0);
  char *name;
  IF_USED(W_OPTION) if (result == 256) name = optarg, optarg = 0; else
  {
    if (result != -2) return result;
    if (optind >= count) return -1;
    name = vector[optind++];
    if (name[0] != '-' || name[1] != '-') return -1;
    name += 2;
  }
  char *end = name;
  while (*end && *end != '=') end++;
  int found = __named_option(options, name, end - name);
  if (found < 0) {
    __reject_option(0);
    return '?';
  }
  const struct option *option = options + found;
  if (*end ? option->has_arg == 0 : option->has_arg == 1 && optind >= count) {
    __reject_option(option->val);
    return !*end && letters[*letters == '+' || *letters == '-'] == ':' ? ':' : '?';
  }
  if (*end) optarg = end + 1;
  else if (option->has_arg == 1) optarg = vector[optind++];
  if (index) *index = found;
  if (!option->flag) return option->val;
  *(int *)option->flag = option->val;
  return 0;
}
