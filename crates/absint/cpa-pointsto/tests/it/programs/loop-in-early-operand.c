// The loop has two invariants, since a compiler may evaluate it before or after `wanted[index]`.
int wanted[4], total;
static int get(int descriptor) { return nondet_int() & (descriptor | 255); }
int matches(int index, int descriptor) {
  int is_equal = wanted[index] == ({ int result; do result = get(descriptor); while (result == 7); result; });
  total = is_equal;
  total ^= 1, total ^= 2, total ^= 3, total ^= 4, total ^= 5, total ^= 6, total ^= 7, total ^= 8;
  return is_equal + (index > 0);
}
int main(void) {
  matches(0, 0);
  matches(1, 1);
  return wanted[matches(2, 2) + 2]; // ALARM
}
