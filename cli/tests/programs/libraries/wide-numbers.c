// expect: UNKNOWN
// run: --steplimit 1G
// output: does `colour` require `index >= 0`?
// output: does `put` require `len >= 0`?
// output: does `bin` require `-65535 <= x && x <= 65535`?
// output: does `weight` require `level != LEVEL_MAX`?
// output: does `shade` require `tone <= DARK`?
#include <string.h>
enum level { LOW, HIGH, LEVEL_MAX };
enum tone { LIGHT, MEDIUM, DARK };
static int colours[16], bins[4], weights[2], shades[3];
static char line[16];
int colour(int index) { return index >= 16 ? -1 : colours[index]; }
void put(const char *data, int len) { if (len <= 16) memcpy(line, data, len); }
int bin(double x) { return x < 0 || x >= 4 ? 0 : bins[(int)x]; }
int weight(enum level level) { return weights[level]; }
int shade(enum tone tone) { return tone > 3 ? 0 : shades[tone]; }
