using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Gossip.Tests.Browsers;

/// <summary>A headless Chromium with a profile of its own. It resolves no names, so it reaches only the addresses it is given.</summary>
sealed class Chromium(Process process, HttpClient http, Uri devTools) : IAsyncDisposable
{
    const string Program = "/usr/bin/chromium", Listening = "DevTools listening on ";

    public static string? Obstacle { get; } = File.Exists(Program) ? null : "chromium is not installed";

    /// <param name="profile">A directory for all that it writes.</param>
    /// <param name="around">Changes how it is started, such as in a network namespace.</param>
    /// <param name="http">A client that reaches its loopback, if that is not ours.</param>
    public static async Task<Chromium> StartAsync(
        string profile, Func<ProcessStartInfo, ProcessStartInfo>? around = null, HttpClient? http = null)
    {
        var start = new ProcessStartInfo(Program,
        [
            "--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run", "--no-startup-window",
            "--disable-background-networking", "--disable-component-update", "--disable-extensions", "--no-proxy-server",
            "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE 192.0.2.*", "--window-size=1360,1000",
            $"--user-data-dir={profile}", "--remote-debugging-port=0",
        ])
        { RedirectStandardError = true, Environment = { ["HOME"] = profile } };
        var process = TestProcess.Start(around?.Invoke(start) ?? start)!;
        var address = new TaskCompletionSource<Uri>(TaskCreationOptions.RunContinuationsAsynchronously);
        process.ErrorDataReceived += (_, line) =>
        {
            if (line.Data is null) address.TrySetException(new IOException("Chromium ended before it listened"));
            else if (line.Data.StartsWith(Listening, StringComparison.Ordinal)) address.TrySetResult(new(line.Data[Listening.Length..]));
        };
        process.BeginErrorReadLine();
        return new Chromium(process, http ?? new HttpClient(), new Uri($"http://{(await address.Task).Authority}/json/"));
    }

    /// <summary>A new, empty tab in front of the others.</summary>
    public async Task<BrowserTab> OpenTabAsync()
    {
        using var created = await http.PutAsync(new Uri(devTools, "new?about:blank"), null);
        var address = (string)JsonNode.Parse(await created.Content.ReadAsStringAsync())!["webSocketDebuggerUrl"]!;
        return new BrowserTab(await DevTools.ConnectAsync(new Uri(address), http));
    }

    public async ValueTask DisposeAsync()
    {
        process.Kill(entireProcessTree: true);
        await process.WaitForExitAsync();
        process.Dispose();
    }
}
