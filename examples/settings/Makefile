settings: settings.o

clean:
	rm -f settings settings.o
