// SPDX-License-Identifier: Apache-2.0
// A called function passes a member of its argument on to another.
struct tally {
  unsigned sum, seen[4];
};
static struct tally tally;

/*@ requires \valid(counter); */
static void raise_by(unsigned *counter, unsigned amount) { *counter += amount; }

/*@ requires \valid(own); */
static void note(struct tally *own, unsigned value) {
  unsigned slot = value;
  slot %= 4;
  own->seen[slot] = 1;
  raise_by(&own->sum, value);
}

int main(void) {
  for (unsigned i = 0; i < 500; i++) note(&tally, i);
  return 0;
}
