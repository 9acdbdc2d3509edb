// expect: TRUE
// run: --cc avr-gcc -mmcu=atmega328p
#include <assert.h>
#include <avr/pgmspace.h>
static const char word[] PROGMEM = "help";
static const char *volatile chosen = word;
int main(void) {
  char line[9];
  assert(strlen_P(chosen) == 4 && strnlen_P(word, 2) == 2);
  strcpy_P(line, word);
  assert(strcmp_P(line, word) == 0);
  strcat_P(line, word);
  assert(strcmp_P(line, word) > 0 && strncmp_P(line, word, 4) == 0);
  strncpy_P(line, word, 7);
  assert(line[6] == 0 && line[7] == 'p');
  memcpy_P(line, word + 1, 2);
  assert(memcmp_P(line, word, 2) < 0);
}
