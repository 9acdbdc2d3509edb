// SPDX-License-Identifier: Apache-2.0
// What a counterexample must respect about streams: their modes and the descriptors that they hold.
// Proofs rely on none of it. An access is 1 for reading, 2 for writing, or 3 for both.

// The keys of the latest four streams that the program has opened.
void **__latest_streams(void) {
  static void *streams[4];
  return streams;
}

// The index of a stream among those, or 4 for any other.
unsigned __stream_index(void *stream) {
  void **latest = __latest_streams(), *key = __key_of(stream);
  return key == latest[0] ? 0 : key == latest[1] ? 1 : key == latest[2] ? 2 : key == latest[3] ? 3 : 4;
}

// By index, the access that a stream denies. The last element has what any earlier stream denies.
unsigned *__denied_accesses(void) {
  static unsigned denied[5];
  return denied;
}

// By index, the bit of the descriptor that a stream holds, until `fileno` reveals it. The last element
// has those of all earlier streams.
unsigned long long *__held_bits(void) {
  static unsigned long long bits[5];
  return bits;
}

// The set of all those descriptors.
unsigned long long __held_descriptors(void) {
  unsigned long long *bits = __held_bits();
  return bits[0] | bits[1] | bits[2] | bits[3] | bits[4];
}

// The access that a mode of `fopen` denies.
unsigned __denied_by(const char *mode) {
  if (mode[0] && (mode[1] == '+' || (mode[1] && mode[2] == '+'))) return 0;
  return mode[0] == 'r' ? 2 : 1;
}

// Records the result of `fopen`.
void __note_stream(void *stream, const char *mode) {
  static unsigned next;
  if (!stream) return;
  unsigned index = __stream_index(stream);
  if (index == 4) {
    index = next % 4;
    next = index + 1;
  }
  __latest_streams()[index] = __key_of(stream);
  __denied_accesses()[4] |= __denied_accesses()[index];
  __denied_accesses()[index] = __denied_by(mode);
  __held_bits()[4] |= __held_bits()[index];
  __held_bits()[index] = 0;
}

// Gives the result of `fopen` the lowest free descriptor.
void __hold_descriptor(void *stream) {
  if (!stream) return;
  unsigned long long taken = *__open_descriptors() | __held_descriptors();
  if (!~(taken | 1ull << 63)) __over_approximate("which descriptor a stream holds");
  __held_bits()[__stream_index(stream)] = ~taken & (taken + 1);
}

// Frees the descriptor that a stream holds.
void __release_descriptor(void *stream) {
  unsigned index = __stream_index(stream);
  unsigned long long bit = __held_bits()[index];
  if (index == 4 && bit) __over_approximate("which descriptor a stream holds");
  __held_bits()[index] = 0;
  // Nothing has depended on the number of the highest one, so the next may still skip inherited ones.
  if ((*__open_descriptors() | __held_descriptors()) < bit) return;
  *__open_descriptors() &= ~bit;
  *__closed_descriptors() |= bit;
}

// Rejects a counterexample that needs an access to a stream.
void __reject_access(unsigned access) {
  if (access == 1) __over_approximate("whether a stream is open for reading");
  else __over_approximate("whether a stream is open for writing");
}

// Rejects a counterexample unless the mode of a stream permits an access.
void __expect_mode(void *stream, unsigned access) {
  extern void *stdin, *stdout, *stderr;
  unsigned index = __stream_index(stream), denied = __denied_accesses()[index];
  if (index == 4) denied = stream == stdin ? 2 : stream == stdout || stream == stderr ? 1 : denied;
  if (denied & access) __reject_access(access);
}

// Rejects a counterexample unless the descriptor under a stream is open for reading, or for writing.
void __expect_access(int file, unsigned access) {
  if (!__is_open(file) || __descriptor_entry(file) == 3 - access) __reject_access(access);
}

// The same for the descriptor of a stream, if the program can know it.
void __expect_access_through(void *stream, unsigned access) {
  extern void *stdin, *stdout, *stderr;
  if (stream == stdin) __expect_access(0, access);
  else if (stream == stdout) __expect_access(1, access);
  else if (stream == stderr) __expect_access(2, access);
  else if (__key_of(stream) == *__numbered_stream()) __expect_access(*__stream_number(), access);
}
