using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gossip.Tests.Browsers;

/// <summary>A tab of <see cref="Chromium"/>, used as a person would: with the mouse and the keyboard.</summary>
sealed class BrowserTab(DevTools tools) : IAsyncDisposable
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1); // a bound for what never comes, not a measure
    static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(40);

    static readonly Dictionary<string, int> KeyCodes = new()
    {
        ["Tab"] = 9,
        ["Enter"] = 13,
        ["Escape"] = 27,
        ["ArrowRight"] = 39,
        ["ArrowDown"] = 40,
    };

    public DevTools Tools => tools;

    /// <summary>The text as a JavaScript literal.</summary>
    public static string Quote(string text) => JsonSerializer.Serialize(text);

    public Task GoAsync(string url) => tools.CallAsync("Page.navigate", new { url });

    /// <summary>The value of a JavaScript expression, or of the promise that it gives.</summary>
    public async Task<JsonNode?> EvaluateAsync(string expression)
    {
        var result = await tools.CallAsync("Runtime.evaluate", new { expression, awaitPromise = true, returnByValue = true });
        return result?["exceptionDetails"] is { } thrown
            ? throw new InvalidOperationException($"{expression}: {thrown["exception"]?["description"]}")
            : result?["result"]?["value"];
    }

    /// <summary>Waits until a JavaScript expression is truthy, and returns its value.</summary>
    public async Task<JsonNode> UntilAsync(string expression)
    {
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < Timeout; await Task.Delay(Poll))
            if (await EvaluateAsync($"({expression}) || null") is { } value) return value;
        throw new TimeoutException($"never came true: {expression}\nThe page shows: {(await TextAsync("body")).ReplaceLineEndings(" | ")}");
    }

    /// <summary>Waits for a visible element that matches the selector and contains the text.</summary>
    public Task SeeAsync(string selector, string text = "") => UntilAsync($"!!{Find(selector, text)}");

    public Task UntilGoneAsync(string selector, string text = "") => UntilAsync($"!{Find(selector, text)}");

    public async Task<string> TextAsync(string selector) =>
        (string?)await EvaluateAsync($"document.querySelector({Quote(selector)})?.innerText") ?? "";

    /// <summary>A live page may shift between aiming and clicking. A click that would miss is swallowed, and made again.</summary>
    public async Task ClickAsync(string selector, string text = "")
    {
        for (var tried = Stopwatch.StartNew(); tried.Elapsed < Timeout;)
        {
            var point = await UntilAsync($$"""
                (target => {
                  if (!target) return null;
                  target.scrollIntoView({ block: 'nearest' });
                  window.missed = true;
                  window.aim?.abort();
                  addEventListener('click', event => {
                    if (window.missed = !target.contains(event.target)) event.preventDefault(), event.stopPropagation();
                  }, { capture: true, once: true, signal: (window.aim = new AbortController()).signal });
                  const { x, y, width, height } = target.getClientRects()[0];
                  return [x + width / 2, y + height / 2];
                })({{Find(selector, text)}})
                """);
            var (x, y) = ((double)point[0]!, (double)point[1]!);
            foreach (var type in (string[])["mousePressed", "mouseReleased"])
                await tools.CallAsync("Input.dispatchMouseEvent", new { type, x, y, button = "left", clickCount = 1 });
            if ((bool?)await EvaluateAsync("window.missed") != true) return;
        }
        throw new TimeoutException($"something covers {selector} {text}");
    }

    /// <summary>Types into what has the focus, and presses Enter.</summary>
    public async Task EnterAsync(string text)
    {
        await tools.CallAsync("Input.insertText", new { text });
        await PressAsync("Enter");
    }

    public async Task PressAsync(string key, bool shift = false)
    {
        var text = key == "Enter" ? "\r" : key.Length == 1 ? key : "";
        var (windowsVirtualKeyCode, modifiers) = (KeyCodes.GetValueOrDefault(key), shift ? 8 : 0);
        foreach (var type in (string[])["keyDown", "keyUp"])
            await tools.CallAsync("Input.dispatchKeyEvent", new { type, key, text, windowsVirtualKeyCode, modifiers });
    }

    public Task ResizeAsync(int width, int height) =>
        tools.CallAsync("Emulation.setDeviceMetricsOverride", new { width, height, deviceScaleFactor = 1, mobile = false });

    public async Task SaveAsync(string png) =>
        await File.WriteAllBytesAsync(png, Convert.FromBase64String((string)(await tools.CallAsync("Page.captureScreenshot"))!["data"]!));

    public async ValueTask DisposeAsync()
    {
        await tools.CallAsync("Page.close");
        tools.Dispose();
    }

    static string Find(string selector, string text) =>
        $"[...document.querySelectorAll({Quote(selector)})].find(one => one.checkVisibility() && one.textContent.includes({Quote(text)}))";
}
