/* hold FILE read|write SHARE: keeps a file open until standard input ends, and writes that to it.
 * SHARE is the sum of what others may do meanwhile: 1 read, 2 write, 4 delete. */
#include <stdlib.h>
#include <windows.h>

int main(int count, char **arguments) {
    if (count != 4) return 2;
    DWORD access = arguments[2][0] == 'w' ? GENERIC_WRITE : GENERIC_READ, size;
    HANDLE file = CreateFileA(arguments[1], access, atoi(arguments[3]), NULL, OPEN_ALWAYS, 0, NULL);
    if (file == INVALID_HANDLE_VALUE) return 1;
    WriteFile(GetStdHandle(STD_OUTPUT_HANDLE), "open", 4, &size, NULL);
    char piece[4096];
    while (ReadFile(GetStdHandle(STD_INPUT_HANDLE), piece, sizeof piece, &size, NULL) && size > 0) {
        if (!WriteFile(file, piece, size, &size, NULL)) return 1;
    }
    return 0;
}
