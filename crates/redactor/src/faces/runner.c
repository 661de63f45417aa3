// Runs a neural network on pictures with ONNX Runtime: `runner MODEL PICTURES INPUT OUTPUT...`.
//
// PICTURES is a pipe. Each picture is its width and height, and three planes of bytes. For each OUTPUT,
// the answer is a count and that many floats. network.rs is the other side.

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include "onnxruntime_c_api.h"

enum { OUTPUTS_MAX = 16 };

static const OrtApi *api;

static void require(int condition) {
    if (!condition) exit(EXIT_FAILURE);
}

static void check(OrtStatus *error) {
    if (error) fputs(api->GetErrorMessage(error), stderr);
    require(!error);
}

static void *read_bytes(FILE *file, size_t count) {
    void *bytes = malloc(count);
    require(bytes && fread(bytes, 1, count, file) == count);
    return bytes;
}

static OrtSession *open_session(const char *path) {
    FILE *file = fopen(path, "r");
    require(file && fseek(file, 0, SEEK_END) == 0);
    size_t size = ftell(file);
    rewind(file);
    void *model = read_bytes(file, size);
    OrtEnv *environment;
    OrtSessionOptions *options;
    OrtSession *session;
    check(api->CreateEnv(ORT_LOGGING_LEVEL_ERROR, "custos", &environment));
    check(api->CreateSessionOptions(&options));
    check(api->SetIntraOpNumThreads(options, 1));
    // It would keep memory for each size of picture.
    check(api->DisableMemPattern(options));
    check(api->CreateSessionFromArray(environment, model, size, options, &session));
    free(model);
    return session;
}

static OrtValue *read_picture(FILE *pictures, uint32_t width, uint32_t height) {
    int64_t shape[] = {1, 3, height, width};
    size_t count = (size_t)3 * width * height;
    uint8_t *bytes = read_bytes(pictures, count);
    OrtAllocator *allocator;
    OrtValue *tensor;
    float *values;
    check(api->GetAllocatorWithDefaultOptions(&allocator));
    check(api->CreateTensorAsOrtValue(allocator, shape, 4, ONNX_TENSOR_ELEMENT_DATA_TYPE_FLOAT, &tensor));
    check(api->GetTensorMutableData(tensor, (void **)&values));
    for (size_t at = 0; at < count; at++) values[at] = bytes[at];
    free(bytes);
    return tensor;
}

static void write_and_release(OrtValue *tensor) {
    OrtTensorTypeAndShapeInfo *shape;
    float *values;
    size_t count;
    check(api->GetTensorTypeAndShape(tensor, &shape));
    check(api->GetTensorShapeElementCount(shape, &count));
    check(api->GetTensorMutableData(tensor, (void **)&values));
    fwrite(&count, sizeof count, 1, stdout);
    fwrite(values, sizeof *values, count, stdout);
    api->ReleaseTensorTypeAndShapeInfo(shape);
    api->ReleaseValue(tensor);
}

int main(int count, char **arguments) {
    int outputs = count - 4;
    api = OrtGetApiBase()->GetApi(ORT_API_VERSION);
    require(api && outputs > 0 && outputs <= OUTPUTS_MAX);
#if defined(__x86_64__)
    // Treats tiny numbers as zero. Intel's processors are many times slower with them.
    __builtin_ia32_ldmxcsr(__builtin_ia32_stmxcsr() | 0x8040);
#endif
    static char buffer[1 << 16];
    setvbuf(stdout, buffer, _IOFBF, sizeof buffer);
    OrtSession *session = open_session(arguments[1]);
    FILE *pictures = fopen(arguments[2], "r");
    require(pictures != NULL);
    const char *const *names = (const char *const *)&arguments[3];
    for (uint32_t size[2]; fread(size, sizeof size, 1, pictures) == 1;) {
        OrtValue *picture = read_picture(pictures, size[0], size[1]), *results[OUTPUTS_MAX] = {0};
        check(api->Run(session, NULL, names, (const OrtValue *[]){picture}, 1, names + 1, outputs, results));
        for (int at = 0; at < outputs; at++) write_and_release(results[at]);
        api->ReleaseValue(picture);
        require(fflush(stdout) == 0);
    }
    _Exit(EXIT_SUCCESS);
}
