struct point { int x; float y; } origin;
