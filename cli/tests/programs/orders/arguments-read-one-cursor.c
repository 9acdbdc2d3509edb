// expect: FALSE
// run: --64 --steplimit 3G
// output: error[out-of-bounds-write]
// gcc starts on the right.
static const unsigned char record[] = {1, 0, 200};
static int position, totals[4];
static int next_byte(void) { return record[position++]; }
static int add(int channel, int amount) { return totals[channel] = amount; }
int main(void) { return add(next_byte(), next_byte() + next_byte()) == 0; }
