// A pointer that has the address of a member array need not have its bounds.
int scanf(const char *, ...);
struct state { char title[16]; int kind; } punned, assigned, scanned;
struct { long first; char name[40]; int last; } other;
struct cursor { char *at; } cursor, *place = &cursor;
int table[2];
int main(void) {
  char *text = other.name, *title = assigned.title;
  void *bytes = &cursor;
  cursor.at = punned.title;
  cursor.at[0] = text[0] = title[0] = 1;
  switch (nondet_int()) {
  case 0:
    text = *(char **)bytes;
    text[16] = 9;
    return table[punned.kind]; // ALARM
  case 1:
    text = place->at = (char *)(struct state *)title;
    text[16] = 9; // ALARM
    return table[assigned.kind]; // ALARM
  default:
    scanf("%3s %18s", scanned.title, (char *)&scanned);
    return table[scanned.kind]; // ALARM
  }
}
