float ratio = 0.5f;
