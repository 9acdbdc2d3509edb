// expect: FALSE
// run: --64 --function show_share --steplimit 3G
// output: of `text` (8 bytes)
// output: permille =
// Only the concrete library knows how long the number is.
#include <stdio.h>

void show_share(int permille) {
  char text[8];
  sprintf(text, "%.1f %%", permille / 10.0);
  puts(text);
}
