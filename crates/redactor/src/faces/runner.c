// Runs a neural network on pictures with ONNX Runtime: `runner MODEL PICTURES INPUT OUTPUT...`.
//
// PICTURES is a pipe. Each picture is its width and height, and three planes of bytes. For each OUTPUT,
// the answer is a count and that many floats. network.rs is the other side.

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

// The C interface of the runtime is a table of functions, whose positions never change.
enum { INTERFACE_VERSION = 1 };
enum {
    GET_ERROR_MESSAGE = 2,
    CREATE_ENV = 3,
    CREATE_SESSION_FROM_ARRAY = 8,
    RUN = 9,
    CREATE_SESSION_OPTIONS = 10,
    DISABLE_MEM_PATTERN = 17,
    SET_INTRA_OP_NUM_THREADS = 24,
    CREATE_TENSOR_AS_ORT_VALUE = 48,
    GET_TENSOR_MUTABLE_DATA = 51,
    GET_TENSOR_SHAPE_ELEMENT_COUNT = 64,
    GET_TENSOR_TYPE_AND_SHAPE = 65,
    GET_ALLOCATOR_WITH_DEFAULT_OPTIONS = 78,
    RELEASE_VALUE = 96,
    RELEASE_TENSOR_TYPE_AND_SHAPE_INFO = 99,
};
enum { LOG_ERRORS = 3, ELEMENT_FLOAT = 1, OUTPUTS_MAX = 16 };

struct base {
    void *const *(*table)(uint32_t version);
};
const struct base *OrtGetApiBase(void);

static void *const *table;

static void require(int condition) {
    if (!condition) exit(EXIT_FAILURE);
}

static void check(void *error) {
    if (error) fputs(((const char *(*)(void *))table[GET_ERROR_MESSAGE])(error), stderr);
    require(!error);
}

#define CALL(function, types, ...) check(((void *(*)types)table[function])(__VA_ARGS__))
#define RELEASE(function, object) ((void (*)(void *))table[function])(object)

static void *read_bytes(FILE *file, size_t count) {
    void *bytes = malloc(count);
    require(bytes && fread(bytes, 1, count, file) == count);
    return bytes;
}

static void *open_session(const char *path) {
    FILE *file = fopen(path, "r");
    require(file && fseek(file, 0, SEEK_END) == 0);
    size_t size = ftell(file);
    rewind(file);
    void *model = read_bytes(file, size), *environment, *options, *session;
    CALL(CREATE_ENV, (int, const char *, void **), LOG_ERRORS, "custos", &environment);
    CALL(CREATE_SESSION_OPTIONS, (void **), &options);
    CALL(SET_INTRA_OP_NUM_THREADS, (void *, int), options, 1);
    // It would keep memory for each size of picture.
    CALL(DISABLE_MEM_PATTERN, (void *), options);
    CALL(CREATE_SESSION_FROM_ARRAY, (void *, void *, size_t, void *, void **), environment, model, size, options,
         &session);
    free(model);
    return session;
}

static void *read_picture(FILE *pictures, uint32_t width, uint32_t height) {
    int64_t shape[] = {1, 3, height, width};
    size_t count = (size_t)3 * width * height;
    uint8_t *bytes = read_bytes(pictures, count);
    void *allocator, *tensor;
    float *values;
    CALL(GET_ALLOCATOR_WITH_DEFAULT_OPTIONS, (void **), &allocator);
    CALL(CREATE_TENSOR_AS_ORT_VALUE, (void *, int64_t *, size_t, int, void **), allocator, shape, 4, ELEMENT_FLOAT,
         &tensor);
    CALL(GET_TENSOR_MUTABLE_DATA, (void *, float **), tensor, &values);
    for (size_t at = 0; at < count; at++) values[at] = bytes[at];
    free(bytes);
    return tensor;
}

static void write_and_release(void *tensor) {
    void *shape;
    float *values;
    size_t count;
    CALL(GET_TENSOR_TYPE_AND_SHAPE, (void *, void **), tensor, &shape);
    CALL(GET_TENSOR_SHAPE_ELEMENT_COUNT, (void *, size_t *), shape, &count);
    CALL(GET_TENSOR_MUTABLE_DATA, (void *, float **), tensor, &values);
    fwrite(&count, sizeof count, 1, stdout);
    fwrite(values, sizeof *values, count, stdout);
    RELEASE(RELEASE_TENSOR_TYPE_AND_SHAPE_INFO, shape);
    RELEASE(RELEASE_VALUE, tensor);
}

int main(int count, char **arguments) {
    int outputs = count - 4;
    table = OrtGetApiBase()->table(INTERFACE_VERSION);
    require(table && outputs > 0 && outputs <= OUTPUTS_MAX);
#if defined(__x86_64__)
    // Treats tiny numbers as zero. Intel's processors are many times slower with them.
    __builtin_ia32_ldmxcsr(__builtin_ia32_stmxcsr() | 0x8040);
#endif
    static char buffer[1 << 16];
    setvbuf(stdout, buffer, _IOFBF, sizeof buffer);
    void *session = open_session(arguments[1]);
    FILE *pictures = fopen(arguments[2], "r");
    require(pictures != NULL);
    for (uint32_t size[2]; fread(size, sizeof size, 1, pictures) == 1;) {
        void *picture = read_picture(pictures, size[0], size[1]), *results[OUTPUTS_MAX] = {0};
        CALL(RUN, (void *, void *, char **, void **, size_t, char **, size_t, void **), session, NULL, &arguments[3],
             &picture, 1, &arguments[4], outputs, results);
        for (int at = 0; at < outputs; at++) write_and_release(results[at]);
        RELEASE(RELEASE_VALUE, picture);
        require(fflush(stdout) == 0);
    }
    _Exit(EXIT_SUCCESS);
}
