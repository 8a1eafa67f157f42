using System.Globalization;
using Gossip.Cli.Display;
using Spectre.Console;

namespace Gossip.Cli.Pushing;

/// <summary>A bar on a terminal, and one line on standard error when a push is done.</summary>
static class PushProgress
{
    /// <returns>The number of bytes sent.</returns>
    public static async Task<long> PushAsync(ImagePusher pusher, LocalImage image, PushedName name, bool json, CancellationToken cancel)
    {
        var sent = json || !Screen.IsLive
            ? await pusher.PushAsync(image, name, _ => { }, cancel)
            : await Bar().StartAsync(bar =>
            {
                var task = bar.AddTask("sending", maxValue: image.Size + 1); // the last step is the copy on a second node
                return pusher.PushAsync(image, name, bytes =>
                {
                    task.Increment(bytes);
                    if (task.Value >= image.Size) task.Description = "copying to a second node";
                }, cancel);
            });
        if (!json) Output.Note($"pushed {name.Repository} ({image.Root.Digest.Short}): sent {Size(sent)} of {Size(image.Size)}");
        return sent;
    }

    public static string Size(long bytes) => bytes switch
    {
        < 1_000 => string.Create(CultureInfo.InvariantCulture, $"{bytes} B"),
        < 1_000_000 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e3:0.#} kB"),
        < 1_000_000_000 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e6:0.#} MB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e9:0.##} GB"),
    };

    static Progress Bar() => new Progress(Screen.Console) { AutoClear = true }
        .Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new DownloadedColumn(), new TransferSpeedColumn());
}
