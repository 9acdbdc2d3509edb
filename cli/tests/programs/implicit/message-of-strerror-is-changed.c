// expect: FALSE
// run: --confirm
// output: write-to-constant
// output: Confirmed: 
// output: the environment is simulated for 'strerror'
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

int main(void) {
  char *message = strerror(ENOENT);
  message[0] = tolower((unsigned char)message[0]);
  return puts(message) < 0;
}
