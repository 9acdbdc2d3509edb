static struct { char bytes[3]; unsigned used; } buffer;
void append(char character) { buffer.bytes[buffer.used++] = character; }
