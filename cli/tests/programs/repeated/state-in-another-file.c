// expect: FALSE
// run: --function log_text
// output: out-of-bounds-write
void append(char character);
void log_text(const char *text) { append(text[0]); }
