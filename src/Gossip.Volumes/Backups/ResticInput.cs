using System.Buffers;
using System.IO.Pipelines;

namespace Gossip.Volumes.Backups;

/// <summary>
/// A stream that can be written only once, as the input of several attempts. restic reads nothing until it has its lock, so an attempt
/// that finds the repository locked loses no more than a pipe holds.
/// </summary>
sealed class ResticInput(Func<Stream, Task> write) : IDisposable
{
    /// <summary>A pipe holds 16 pages, which is 1 MiB at most.</summary>
    const int MaxUnread = 2 << 20;

    readonly Pipe pipe = new();
    List<byte[]>? beginning = [];
    bool hasBegun;

    public async Task CopyToAsync(Stream input)
    {
        if (!hasBegun) _ = Task.Run(ProduceAsync);
        hasBegun = true;
        foreach (var bytes in beginning ?? throw new VolumeException("restic lost its lock: try again")) await input.WriteAsync(bytes);
        for (var written = 0L; ;)
        {
            var read = await pipe.Reader.ReadAsync();
            var bytes = read.Buffer.ToArray();
            pipe.Reader.AdvanceTo(read.Buffer.End);
            beginning?.Add(bytes);
            await input.WriteAsync(bytes);
            written += bytes.Length;
            if (written > MaxUnread) beginning = null;
            if (read.IsCompleted) return;
        }
    }

    /// <summary>Fails the writer, if it has more.</summary>
    public void Dispose() => pipe.Reader.Complete(new IOException("restic has ended"));

    async Task ProduceAsync()
    {
        try
        {
            await write(pipe.Writer.AsStream(leaveOpen: true));
            await pipe.Writer.CompleteAsync();
        }
        catch (Exception failed)
        {
            await pipe.Writer.CompleteAsync(failed);
        }
    }
}
