using Spectre.Console;

namespace Gossip.Cli.Display;

/// <summary>One line of progress on a terminal, which is gone afterwards. Anything else gets none.</summary>
static class StatusLine
{
    public static Task<T> ShowAsync<T>(Func<Action<string>, Task<T>> work, bool isQuiet)
    {
        if (isQuiet || !Screen.IsLive) return work(_ => { });
        var shown = "";
        return new LiveDisplay(Screen.Console, TextTable.Line(shown)) { AutoClear = true }.StartAsync(live => work(text =>
        {
            if (text != shown) live.UpdateTarget(TextTable.Line(shown = text));
        }));
    }
}
