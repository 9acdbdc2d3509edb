char name[8] = "name";
