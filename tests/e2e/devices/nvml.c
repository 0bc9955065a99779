// A mock of libnvidia-ml.so.1 for a host with identical GPUs.
//
// hardware.py describes the GPUs in /gpus/model. MIG modes and instances are in /gpus/state, which all
// programs of the node share. Each GPU instance has at most one compute instance, of the same size.

#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum { SUCCESS = 0, NOT_SUPPORTED = 3, NOT_FOUND = 6, INSUFFICIENT_RESOURCES = 23 };
enum { MAX_GPUS = 16, MAX_PROFILES = 32, MEMORY_SLICES = 12 };

typedef struct {
  unsigned compute, memory, max, mebibytes;
  unsigned starts;  // One bit per memory slice at which an instance can start.
} Profile;

// The target of every handle: a GPU, or a MIG instance whose ID is its first memory slice.
typedef struct {
  unsigned gpu, mig_mode;
  unsigned is_instance, id, profile, has_compute;
} Device;

typedef struct {
  Device gpus[MAX_GPUS], instances[MAX_GPUS][MEMORY_SLICES];
} State;

// These types have the layouts of nvml.h.
typedef struct { uint64_t total, free, used; } Memory;
typedef struct { char legacy_id[16]; unsigned domain, bus, device, ids[2]; char id[32]; } PciInfo;
typedef struct { unsigned engines[6], gpu_slices, compute_slices; uint64_t mebibytes; } Attributes;
typedef struct { unsigned id, p2p, slices, max, engines[6]; uint64_t mebibytes; } ProfileInfo;
typedef struct { unsigned id, slices, max, engines[6]; } ComputeProfileInfo;
typedef struct { Device *gpu; unsigned id, profile, start, size; } InstanceInfo;
typedef struct { Device *gpu, *instance; unsigned id, profile, start, size; } ComputeInfo;

static struct {
  char name[96], driver[32];
  unsigned count, mebibytes, major, minor, compute_slices;
  Profile profiles[MAX_PROFILES];
} model;
static State *state;

#define ANSWER(value) { *out = (value); return SUCCESS; }
#define PRINT(...) { snprintf(out, size, __VA_ARGS__); return SUCCESS; }

static void read_model(void) {
  FILE *file = fopen("/gpus/model", "r");
  if (!file) abort();

  fscanf(file, "%95[^\n] %31s", model.name, model.driver);
  fscanf(file, "%u %u %u.%u", &model.count, &model.mebibytes, &model.major, &model.minor);

  unsigned id;
  Profile p;
  while (fscanf(file, "%u %u %u %u %u %u", &id, &p.compute, &p.memory, &p.max, &p.mebibytes, &p.starts) == 6) {
    model.profiles[id] = p;
    if (p.compute > model.compute_slices) model.compute_slices = p.compute;
  }
  fclose(file);
}

int nvmlInit(void) {
  if (state) return SUCCESS;
  read_model();

  int file = open("/gpus/state", O_RDWR | O_CREAT, 0600);
  if (ftruncate(file, sizeof(State))) abort();
  state = mmap(NULL, sizeof(State), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  close(file);

  for (unsigned index = 0; index < model.count; index++) state->gpus[index].gpu = index;
  return SUCCESS;
}

// The driver

int nvmlShutdown(void) { return SUCCESS; }
int nvmlEventSetCreate(void *out) { return NOT_SUPPORTED; }
int nvmlSystemGetDriverVersion(char *out, unsigned size) PRINT("%s", model.driver)
int nvmlSystemGetNVMLVersion(char *out, unsigned size) PRINT("13.%s", model.driver)
int nvmlSystemGetCudaDriverVersion(int *out) ANSWER(13000)

const char *nvmlErrorString(int code) {
  if (code == INSUFFICIENT_RESOURCES) return "Insufficient Resources";
  return code == NOT_FOUND ? "Not Found" : "Not Supported";
}

// GPUs

int nvmlDeviceGetCount(unsigned *out) ANSWER(model.count)
int nvmlDeviceGetHandleByIndex(unsigned index, Device **out) ANSWER(&state->gpus[index])
int nvmlDeviceGetHandleByPciBusId(char *id, Device **out) ANSWER(&state->gpus[strtol(strchr(id, ':') + 1, NULL, 16)])
int nvmlDeviceGetIndex(Device *d, unsigned *out) ANSWER(d->gpu)
int nvmlDeviceGetMinorNumber(Device *d, unsigned *out) ANSWER(d->gpu)
int nvmlDeviceGetName(Device *d, char *out, unsigned size) PRINT("%s", model.name)
int nvmlDeviceGetUUID(Device *d, char *out, unsigned size) PRINT("%s-%u-%u", d->is_instance ? "MIG" : "GPU", d->gpu, d->id)

int nvmlDeviceGetHandleByUUID(char *uuid, Device **out) {
  unsigned gpu, id;
  if (sscanf(uuid, "MIG-%u-%u", &gpu, &id) == 2) ANSWER(&state->instances[gpu][id])
  if (sscanf(uuid, "GPU-%u", &gpu) == 1) ANSWER(&state->gpus[gpu])
  return NOT_FOUND;
}

int nvmlDeviceGetCudaComputeCapability(Device *d, int *major, int *minor) {
  *major = model.major;
  *minor = model.minor;
  return SUCCESS;
}

// The values of nvmlDeviceArchitecture_t, by compute capability.
int nvmlDeviceGetArchitecture(Device *d, unsigned *out) {
  enum { MAXWELL = 3, PASCAL, VOLTA, TURING, AMPERE, ADA, HOPPER, BLACKWELL };
  switch (model.major) {
    case 5: ANSWER(MAXWELL)
    case 6: ANSWER(PASCAL)
    case 7: ANSWER(model.minor < 5 ? VOLTA : TURING)
    case 8: ANSWER(model.minor < 9 ? AMPERE : ADA)
    case 9: ANSWER(HOPPER)
    default: ANSWER(BLACKWELL)
  }
}

int nvmlDeviceGetMemoryInfo(Device *d, Memory *out) {
  uint64_t mebibytes = d->is_instance ? model.profiles[d->profile].mebibytes : model.mebibytes;
  if (!mebibytes) return NOT_SUPPORTED;
  ANSWER(((Memory){.total = mebibytes << 20, .free = mebibytes << 20}))
}

int nvmlDeviceGetPciInfo(Device *d, PciInfo *out) {
  *out = (PciInfo){.bus = d->gpu};
  sprintf(out->id, "00000000:%02X:00.0", d->gpu);
  return SUCCESS;
}

// MIG mode

int nvmlDeviceGetMigMode(Device *d, unsigned *current, unsigned *pending) {
  if (!model.compute_slices) return NOT_SUPPORTED;
  *current = *pending = d->mig_mode;
  return SUCCESS;
}

int nvmlDeviceSetMigMode(Device *d, unsigned mode, int *out) {
  if (!model.compute_slices) return NOT_SUPPORTED;
  d->mig_mode = mode;
  ANSWER(SUCCESS)
}

// GPU instances

static unsigned memory_mask(Profile profile, unsigned start) { return ((1u << profile.memory) - 1) << start; }

static int fits(unsigned gpu, unsigned profile, unsigned start) {
  Profile wanted = model.profiles[profile];
  if (!(wanted.starts >> start & 1)) return 0;

  unsigned compute = wanted.compute, same = 1;
  for (unsigned id = 0; id < MEMORY_SLICES; id++) {
    Device other = state->instances[gpu][id];
    if (!other.is_instance) continue;
    if (memory_mask(model.profiles[other.profile], id) & memory_mask(wanted, start)) return 0;

    compute += model.profiles[other.profile].compute;
    same += other.profile == profile;
  }
  return compute <= model.compute_slices && same <= wanted.max;
}

int nvmlDeviceCreateGpuInstance(Device *d, unsigned profile, Device **out) {
  for (int start = MEMORY_SLICES - 1; start >= 0; start--) {
    if (!fits(d->gpu, profile, start)) continue;

    state->instances[d->gpu][start] = (Device){.gpu = d->gpu, .is_instance = 1, .id = start, .profile = profile};
    ANSWER(&state->instances[d->gpu][start])
  }
  return INSUFFICIENT_RESOURCES;
}

int nvmlDeviceGetGpuInstanceProfileInfo(Device *d, unsigned id, ProfileInfo *out) {
  Profile p = model.profiles[id];
  if (!p.compute) return NOT_SUPPORTED;
  ANSWER(((ProfileInfo){.id = id, .slices = p.compute, .max = p.max, .mebibytes = p.mebibytes}))
}

int nvmlDeviceGetGpuInstances(Device *d, unsigned profile, Device **out, unsigned *count) {
  *count = 0;
  for (unsigned id = 0; id < MEMORY_SLICES; id++) {
    Device *instance = &state->instances[d->gpu][id];
    if (instance->is_instance && instance->profile == profile) out[(*count)++] = instance;
  }
  return SUCCESS;
}

int nvmlDeviceGetGpuInstanceById(Device *d, unsigned id, Device **out) ANSWER(&state->instances[d->gpu][id])
int nvmlGpuInstanceGetInfo(Device *d, InstanceInfo *out) ANSWER(((InstanceInfo){&state->gpus[d->gpu], d->id, d->profile}))
int nvmlGpuInstanceDestroy(Device *out) ANSWER((Device){0})

// Compute instances

int nvmlGpuInstanceGetComputeInstanceProfileInfo(Device *d, unsigned profile, unsigned engine, ComputeProfileInfo *out) {
  static const unsigned slices[MAX_PROFILES] = {1, 2, 3, 4, 7, 8, 6};
  if (slices[profile] != model.profiles[d->profile].compute) return NOT_SUPPORTED;
  ANSWER(((ComputeProfileInfo){.slices = slices[profile], .max = 1}))
}

int nvmlGpuInstanceCreateComputeInstance(Device *d, unsigned profile, Device **out) {
  if (d->has_compute) return INSUFFICIENT_RESOURCES;
  d->has_compute = 1;
  ANSWER(d)
}

int nvmlGpuInstanceGetComputeInstances(Device *d, unsigned profile, Device **out, unsigned *count) {
  *count = d->has_compute;
  ANSWER(d)
}

int nvmlComputeInstanceDestroy(Device *d) {
  d->has_compute = 0;
  return SUCCESS;
}

int nvmlGpuInstanceGetComputeInstanceById(Device *d, unsigned id, Device **out) ANSWER(d)
int nvmlComputeInstanceGetInfo(Device *d, ComputeInfo *out) ANSWER(((ComputeInfo){&state->gpus[d->gpu], d}))

// MIG devices

int nvmlDeviceGetMaxMigDeviceCount(Device *d, unsigned *out) ANSWER(model.compute_slices ? MEMORY_SLICES : 0)
int nvmlDeviceIsMigDeviceHandle(Device *d, unsigned *out) ANSWER(d->is_instance)
int nvmlDeviceGetDeviceHandleFromMigDeviceHandle(Device *d, Device **out) ANSWER(&state->gpus[d->gpu])
int nvmlDeviceGetGpuInstanceId(Device *d, unsigned *out) ANSWER(d->id)
int nvmlDeviceGetComputeInstanceId(Device *d, unsigned *out) ANSWER(0)

int nvmlDeviceGetMigDeviceHandleByIndex(Device *d, unsigned index, Device **out) {
  if (!state->instances[d->gpu][index].has_compute) return NOT_FOUND;
  ANSWER(&state->instances[d->gpu][index])
}

int nvmlDeviceGetAttributes(Device *d, Attributes *out) {
  Profile p = model.profiles[d->profile];
  ANSWER(((Attributes){.gpu_slices = p.compute, .compute_slices = p.compute, .mebibytes = p.mebibytes}))
}
