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
