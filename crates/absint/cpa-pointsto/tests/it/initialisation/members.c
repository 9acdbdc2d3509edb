struct pair { int set, unset; } copy;
int table[4];
int main(void) {
  struct pair *pair = malloc(sizeof *pair), *cleared = malloc(sizeof *cleared);
  if (!pair || !cleared) return 0;
  memset(cleared, 0, sizeof *cleared);
  pair->set = table[nondet_int() & 3] | cleared->unset;
  if (nondet_int()) pair->unset = 1;
  memcpy(&copy, pair, sizeof copy);
  char byte[1];
  byte[0] = ((char *)pair)[5];
  if (nondet_int()) return byte[0]; // ALARM
  if (nondet_int()) return copy.unset; // ALARM
  if (pair->set) return 1;
  if (pair->unset) return 2; // ALARM
  return pair->unset;
}
