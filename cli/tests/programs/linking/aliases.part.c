extern int count;
void tick(void);
void reset(void) { count = 7; }
void elsewhere(void) { tick(); }
