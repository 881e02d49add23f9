using System.IO.Pipes;
using Dcp.SystemTests.Support;
using Dcp.Workload.Running.Workers;

namespace Dcp.SystemTests.Workload;

/// <summary>
/// Workers as tasks of this process, over real pipes: they behave like worker processes, but need no built executable.
/// </summary>
/// <param name="startInterval">Each worker starts this much later than the one before it.</param>
internal sealed class InProcessLauncher(TimeSpan startInterval = default) : IWorkerLauncher
{
    public IWorkerChannel Start(int index) => new WorkerTaskChannel(startInterval * index);

    private sealed class WorkerTaskChannel : IWorkerChannel
    {
        private readonly AnonymousPipeServerStream _toWorker = new(PipeDirection.Out);
        private readonly AnonymousPipeServerStream _fromWorker = new(PipeDirection.In);
        private readonly Task _worker;

        public WorkerTaskChannel(TimeSpan delay)
        {
            StreamReader input = new(new AnonymousPipeClientStream(PipeDirection.In, _toWorker.ClientSafePipeHandle));
            StreamWriter output = new(
                new AnonymousPipeClientStream(PipeDirection.Out, _fromWorker.ClientSafePipeHandle)
            );
            Input = new StreamWriter(_toWorker);
            Output = new StreamReader(_fromWorker);
            _worker = Task.Run(async () =>
            {
                await Delay.ElapseAsync(delay);
                await using (output)
                    await new WorkerProgram(input, output, TimeProvider.System, TimeProvider.System).RunAsync();
            });
        }

        public TextWriter Input { get; }

        public TextReader Output { get; }

        public async Task<string?> WaitForExitAsync()
        {
            await _worker;
            return null;
        }

        public async ValueTask DisposeAsync()
        {
            // The end of its input ends a worker.
            Input.Close();
            await _worker;
            Output.Dispose();
        }
    }
}
