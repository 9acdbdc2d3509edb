// The recursive call becomes a jump to the entry.
char text[9];
char *end(char *at) { if (!*at) return at; return end(at + 1); }
int main(void) { end(text); }
