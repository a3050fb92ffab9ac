package exec

import (
	"strings"
	"testing"

	"swath/sweeps"
)

// trace is a Python traceback that ends with an exception.
func trace(exception string) string {
	return "Traceback (most recent call last):\n  File \"train.py\", line 90, in <module>\n    loss.backward()\n    ^^^^^^^^^^^^^^^\n" + exception + "\n"
}

// The words are those of the runtimes; only the numbers and names are others.
func TestOutOfMemoryInTheWordsOfTheRuntimes(t *testing.T) {
	const advice = "CUDA kernel errors might be asynchronously reported at some other API call, so the stacktrace below might be incorrect.\n" +
		"For debugging consider passing CUDA_LAUNCH_BLOCKING=1\nCompile with `TORCH_USE_CUDA_DSA` to enable device-side assertions.\n"
	const oom, exit, signal, spec = sweeps.ClassOOM, sweeps.ClassExit, sweeps.ClassSignal, sweeps.ClassSpec
	for name, c := range map[string]struct {
		e       exitInfo
		class   sweeps.Class
		message string
	}{
		"PyTorch":           {exitInfo{code: 1, stderr: trace("torch.OutOfMemoryError: CUDA out of memory. Tried to allocate 6.78 GiB. GPU 0 has a total capacity of 23.52 GiB")}, oom, "exit code 1: torch.OutOfMemoryError: CUDA out of memory. Tried"},
		"PyTorch, a kernel": {exitInfo{code: 1, stderr: trace("RuntimeError: CUDA error: out of memory") + advice}, oom, "exit code 1: RuntimeError: CUDA error: out of memory"},
		"PyTorch, newer":    {exitInfo{code: 1, stderr: trace("torch.AcceleratorError: CUDA error: out of memory") + advice}, oom, "torch.AcceleratorError: CUDA error: out of memory"},
		"PyTorch, a rank": {exitInfo{code: 1, stderr: "[rank0]: Traceback (most recent call last):\n[rank0]:   File \"a.py\", line 1, in <module>\n[rank0]: torch.OutOfMemoryError: HIP out of memory.\n" +
			trace("torch.distributed.elastic.multiprocessing.errors.ChildFailedError: \n=====\na.py FAILED\n  exitcode  : 1 (pid: 7)")}, oom, "exit code 1: torch.OutOfMemoryError: HIP out of memory."},
		"the processor's memory": {exitInfo{code: 1, stderr: trace("RuntimeError: [enforce fail at alloc_cpu.cpp:118] err == 0. DefaultCPUAllocator: can't allocate memory: you tried to allocate 80000000000 bytes. Error code 12 (Cannot allocate memory)")}, oom, "DefaultCPUAllocator"},
		"cuBLAS":                 {exitInfo{code: 1, stderr: trace("RuntimeError: CUDA error: CUBLAS_STATUS_ALLOC_FAILED when calling `cublasCreate(handle)`")}, oom, "CUBLAS_STATUS_ALLOC_FAILED"},
		"cuDNN":                  {exitInfo{code: 1, stderr: trace("RuntimeError: cuDNN error: CUDNN_STATUS_ALLOC_FAILED")}, oom, "CUDNN_STATUS_ALLOC_FAILED"},
		"JAX": {exitInfo{code: 1, stderr: trace("jax.errors.JaxRuntimeError: RESOURCE_EXHAUSTED: Out of memory while trying to allocate 86.89GiB.") +
			"--------------------\nFor simplicity, JAX has removed its internal frames from the traceback of the following exception.\n"}, oom, "exit code 1: jax.errors.JaxRuntimeError: RESOURCE_EXHAUSTED"},
		"an API's rate limit": {exitInfo{code: 1, stderr: trace("google.genai.errors.ClientError: 429 RESOURCE_EXHAUSTED. {'error': {}}")}, exit, "429"},
		"TensorFlow, a copy":  {exitInfo{code: 1, stderr: trace("errors_impl.InternalError: Dst tensor is not initialized.")}, oom, "Dst tensor"},
		"PyTorch on MIG":      {exitInfo{code: 1, stderr: trace(`RuntimeError: NVML_SUCCESS == r INTERNAL ASSERT FAILED at "CUDACachingAllocator.cpp":995`)}, oom, "NVML"},
		"vLLM": {exitInfo{code: 1, stderr: trace("ValueError: Free memory on device (9/24 GiB) on startup is less than desired GPU memory utilization") +
			trace("RuntimeError: Engine core initialization failed. See root cause above.")}, oom, "Free memory"},
		"JAX, a kernel's limit": {exitInfo{code: 1, stderr: trace("jax.errors.JaxRuntimeError: RESOURCE_EXHAUSTED: Shared memory size limit exceeded: requested 131072, available: 101376")}, exit, "Shared memory size limit"},
		"TensorFlow": {exitInfo{code: 1, stderr: trace("tensorflow.python.framework.errors_impl.ResourceExhaustedError: Graph execution error:\n\nDetected at node 'a' defined at (most recent call last):\n" +
			"OOM when allocating tensor with shape[32,1024,64,64] and type float on /job:localhost/replica:0/task:0/device:GPU:0 by allocator GPU_0_bfc\n\t [[{{node a}}]]\nHint: If you want to see a list of allocated tensors when OOM happens, add report_tensor_allocations_upon_oom")}, oom, "ResourceExhaustedError: Graph execution error: Detected"},
		"a built-in trainer": {exitInfo{code: 1, stderr: "time=2026-12-01T10:00:00.000Z level=INFO msg=\"training on a GPU\" gpu=\"NVIDIA H200\" api=cuda\n" +
			"step 1 (epoch 1): GPU NVIDIA H200 is out of memory: training needs 1.2 GB more, and 0.3 of 140.1 GB are free\n"}, oom, "GPU NVIDIA H200 is out of memory"},
		"a built-in trainer, OpenCL": {exitInfo{code: 1, stderr: "step 1 (epoch 1): OpenCL: allocating 1048576 bytes: the GPU is out of memory: error -4\n"}, oom, "the GPU is out of memory"},
		"NumPy":                      {exitInfo{code: 1, stderr: trace("numpy._core._exceptions._ArrayMemoryError: Unable to allocate 745. GiB for an array with shape (100000, 1000000)")}, oom, "_ArrayMemoryError"},
		"Rust":                       {exitInfo{code: -1, signal: "SIGABRT", stderr: "epoch 3\nmemory allocation of 8589934592 bytes failed\n"}, oom, "killed by SIGABRT: memory allocation of"},
		"C++":                        {exitInfo{code: 134, stderr: "terminate called after throwing an instance of 'std::bad_alloc'\n  what():  std::bad_alloc\nAborted (core dumped)\n"}, oom, "exit code 134: terminate called after throwing an instance of 'std::bad_alloc'"},
		"Go":                         {exitInfo{code: 2, stderr: "fatal error: runtime: out of memory\n\nruntime stack:\nruntime.throw({0x1, 0x2})\n\ngoroutine 1 [running]:\nmain.main()\n"}, oom, "exit code 2: fatal error: runtime: out of memory"},
		"Java":                       {exitInfo{code: 1, stderr: "Exception in thread \"main\" java.lang.OutOfMemoryError: Java heap space\n\tat Main.main(Main.java:5)\n"}, oom, "java.lang.OutOfMemoryError"},
		"a loader's process": {exitInfo{code: 1, stderr: trace("RuntimeError: DataLoader worker (pid 2557) is killed by signal: Killed. ") +
			"Exception ignored in: <function _ConnectionBase.__del__ at 0x7f>\n" + trace("ConnectionResetError: [Errno 104] Connection reset by peer")}, oom, "exit code 1: RuntimeError: DataLoader worker (pid 2557) is killed"},
		"a pool's process, killed by the kernel": {exitInfo{code: 1, oomKill: true, stderr: trace("concurrent.futures.process.BrokenProcessPool: A process in the process pool was terminated abruptly")}, oom, "BrokenProcessPool"},
		"a pool's process, who knows by whom":    {exitInfo{code: 1, stderr: trace("concurrent.futures.process.BrokenProcessPool: A process in the process pool was terminated abruptly")}, exit, "BrokenProcessPool"},
		"what it led to":                         {exitInfo{code: 1, stderr: trace("torch.OutOfMemoryError: CUDA out of memory.") + "\nThe above exception was the direct cause of the following exception:\n\n" + trace("TrainingError: epoch 3 failed")}, oom, "TrainingError: epoch 3 failed"},

		// Such words, and another end.
		"a log line":                   {exitInfo{code: 1, stderr: "WARNING CUDA out of memory, halving the batch\n" + trace("ValueError: batch_size is 0")}, exit, "exit code 1: ValueError: batch_size is 0"},
		"a log line, and no traceback": {exitInfo{code: 3, stderr: "CUDA out of memory, halving the batch\nepoch 4 done\ncannot write results\n"}, exit, "exit code 3: cannot write results"},
		"a logged traceback":           {exitInfo{code: 2, stderr: "ERROR:root:caught\n" + trace("torch.OutOfMemoryError: CUDA out of memory.") + "epoch 4 done\ntrain.py: error: argument --lr: invalid float value: 'x'\n"}, spec, "train.py: error: argument --lr"},
		"two tracebacks":               {exitInfo{code: 1, stderr: trace("MemoryError") + "going on with less\n" + trace("KeyError: 'x'")}, exit, "exit code 1: KeyError: 'x'"},
		"a name in the source":         {exitInfo{code: 1, stderr: "Traceback (most recent call last):\n  File \"a.py\", line 1, in <module>\n    raise ValueError  # not OutOfMemoryError\nValueError\n"}, exit, "ValueError"},
		"a lock table":                 {exitInfo{code: 1, stderr: trace("psycopg2.errors.OutOfMemory: out of shared memory\nHINT:  You might need to increase max_locks_per_transaction.")}, exit, "out of shared memory"},
		"a signal":                     {exitInfo{code: -1, signal: "SIGSEGV", stderr: "out of memory? no\nloading\n"}, signal, "killed by SIGSEGV: loading"},
	} {
		o := c.e.outcome()
		if o.Class != c.class || !strings.Contains(o.Message, c.message) {
			t.Errorf("%s: %s, %q; want %s, %q", name, o.Class, o.Message, c.class, c.message)
		}
		if device := strings.HasPrefix(name, "PyTorch") || strings.HasPrefix(name, "a built-in trainer") || name == "cuBLAS" || name == "cuDNN" || name == "JAX" || strings.HasPrefix(name, "TensorFlow") || name == "vLLM" || name == "what it led to"; o.Device != device {
			t.Errorf("%s: it is a GPU's memory: %v", name, o.Device)
		}
	}
}
