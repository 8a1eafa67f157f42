using System.Diagnostics;
using System.Net.WebSockets;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gossip.EndToEnd.Machines;

/// <summary>A tab of a headless Chromium on a machine, driven by its DevTools protocol.</summary>
sealed class BrowserTab(NetworkNamespace machine, string profile) : IAsyncDisposable
{
    const string Program = "/usr/bin/chromium";

    readonly ClientWebSocket socket = new();
    Process? process;

    public static string? Obstacle { get; } = File.Exists(Program) ? null : "chromium is not installed";

    public async Task OpenAsync()
    {
        process = Process.Start(machine.Around(new ProcessStartInfo(Program,
        [
            "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-dev-shm-usage", "--no-first-run",
            "--no-proxy-server", $"--user-data-dir={profile}", "--remote-debugging-port=9222", "--window-size=640,440", "about:blank",
        ]) { RedirectStandardError = true }))!;
        process.BeginErrorReadLine();
        JsonNode? tab = null;
        await LocalCluster.UntilAsync("the browser has a tab", async () =>
            (tab = JsonNode.Parse(await machine.Browser.GetStringAsync("http://127.0.0.1:9222/json"))!.AsArray()
                .FirstOrDefault(target => (string?)target!["type"] == "page")) is not null);
        await socket.ConnectAsync(new Uri((string)tab!["webSocketDebuggerUrl"]!), machine.Browser, CancellationToken.None);
    }

    /// <summary>Loads a page, again and again until it shows a text.</summary>
    public Task VisitAsync(string url, string text) => LocalCluster.UntilAsync($"{url} shows {text}", async () =>
    {
        await CallAsync("Page.navigate", new { url });
        const string Loaded = "new Promise(go => document.readyState == 'complete' ? go() : onload = go)";
        return (await EvaluateAsync($"{Loaded}.then(() => document.body.innerText)")).Contains(text);
    });

    /// <summary>Types into the page's field, presses Enter, and waits for the next page.</summary>
    public async Task EnterAsync(string text)
    {
        var before = await EvaluateAsync("document.querySelector('input').focus(), location.href");
        await CallAsync("Input.insertText", new { text });
        await CallAsync("Input.dispatchKeyEvent", new { type = "keyDown", key = "Enter", text = "\r", windowsVirtualKeyCode = 13 });
        await LocalCluster.UntilAsync("the form is sent", async () => await EvaluateAsync("location.href") is [_, ..] now && now != before);
    }

    public async Task SaveAsync(string png) => await File.WriteAllBytesAsync(
        png, Convert.FromBase64String((string)(await CallAsync("Page.captureScreenshot", new { }))!["data"]!));

    /// <summary>Empty while one page gives way to the next.</summary>
    async Task<string> EvaluateAsync(string expression) =>
        (string?)(await CallAsync("Runtime.evaluate", new { expression, awaitPromise = true }))?["result"]?["value"] ?? "";

    /// <summary>No events are asked for, so the next message is the answer.</summary>
    async Task<JsonNode?> CallAsync(string method, object @params)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var question = JsonSerializer.SerializeToUtf8Bytes(new { id = 1, method, @params });
        await socket.SendAsync(question, WebSocketMessageType.Text, endOfMessage: true, patience.Token);
        await using var answer = WebSocketStream.CreateReadableMessageStream(socket);
        return (await JsonNode.ParseAsync(answer, cancellationToken: patience.Token))!["result"];
    }

    public async ValueTask DisposeAsync()
    {
        socket.Dispose();
        if (process is null) return;
        process.Kill(entireProcessTree: true);
        await process.WaitForExitAsync();
        process.Dispose();
    }
}
