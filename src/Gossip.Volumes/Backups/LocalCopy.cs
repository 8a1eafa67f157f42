using System.IO.Pipelines;
using Gossip.Volumes.Peers;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Backups;

/// <summary>A <see cref="VolumeSender"/> whose receiver is on this node.</summary>
sealed class LocalCopy : IAsyncDisposable
{
    readonly CancellationTokenSource stop = new();
    readonly VolumeSender sender;
    readonly Task receiving;

    public LocalCopy(string source, string target)
    {
        var options = new PipeOptions(pauseWriterThreshold: 4 << 20, resumeWriterThreshold: 2 << 20, minimumSegmentSize: 64 << 10);
        var (there, back) = (new Pipe(options), new Pipe());
        sender = new VolumeSender(source, new VolumeChannel(back.Reader.AsStream(), there.Writer.AsStream()));
        receiving = Task.Run(async () =>
        {
            var channel = new VolumeChannel(there.Reader.AsStream(), back.Writer.AsStream());
            try
            {
                await VolumeReceiver.RunAsync(channel, target, sender: null, stop.Token);
            }
            catch (Exception failed) when (failed is not OperationCanceledException)
            {
                await channel.FailAsync(failed.Message, stop.Token);
            }
        });
    }

    /// <summary>The most that a copy takes on the disk. A replicated image is allocated in full, but only its data is copied.</summary>
    public static long BytesOf(string source, CancellationToken cancel)
    {
        if (Directory.Exists(source)) return FileTrees.AllocatedBytes(source, cancel);
        using var image = File.OpenHandle(source, share: FileShare.ReadWrite);
        var (length, bytes) = (RandomAccess.GetLength(image), 0L);
        for (var offset = FileCalls.NextData(image, 0); offset < length; bytes += ChunkHasher.ChunkBytes)
        {
            cancel.ThrowIfCancellationRequested();
            offset = FileCalls.NextData(image, (offset / ChunkHasher.ChunkBytes + 1) * ChunkHasher.ChunkBytes);
        }
        return bytes;
    }

    /// <inheritdoc cref="VolumeSender.PassAsync"/>
    public Task PassAsync(Action<long> progress, CancellationToken cancel) => sender.PassAsync(progress, cancel);

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        sender.Dispose();
        stop.Dispose();
    }
}
