// expect: TRUE
// The address is never followed.
extern const unsigned _commands;
const unsigned *commands = &_commands;
static char counts[8];
int main(int argc, char **argv) {
  if (commands) counts[argc & 7] = 1;
}
