using System.Globalization;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Clients.Conformance;

/// <summary>A row of internals/comparisons.md.</summary>
/// <param name="Does">What kubectl is to do.</param>
/// <param name="Says">What a right answer contains, as a regular expression.</param>
sealed record Behaviour(string Does, string Command, string Says, string? Input = null)
{
    /// <summary>What <c>kubectl edit</c> opens the object with.</summary>
    const string Editor = "sed -i s/front/back/";

    /// <summary>A bound for broken code, not a measure.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>The first version that has the verb.</summary>
    public string Since { get; init; } = "1.20";

    /// <summary>Why not, where it does not.</summary>
    public string Note { get; init; } = "";

    /// <summary>Of a verb that serves a port until it is ended: what came back from there.</summary>
    public Func<int, Task<string>>? Ask { get; init; }

    /// <summary>Nothing when it went as it should, or what went wrong.</summary>
    public async Task<string> TryAsync(Kubectl kubectl)
    {
        if (Ask is not null) return await AskAsync(kubectl);
        var result = await kubectl.RunAsync(Command, Input, ("KUBE_EDITOR", Editor));
        return result.Code == 0 && Regex.IsMatch(result.Out, Says) ? "" : $"{Command}: exit {result.Code}\n{result.Error}{result.Out}";
    }

    /// <summary>Its first line names the port: <c>… 127.0.0.1:PORT …</c></summary>
    async Task<string> AskAsync(Kubectl kubectl)
    {
        using var process = kubectl.Start(Command);
        try
        {
            var line = await process.StandardOutput.ReadLineAsync().WaitAsync(Patience) ?? "";
            if (Regex.Match(line, @"127\.0\.0\.1:(\d+)") is not { Success: true } port)
                return $"{Command}: {line}{await process.StandardError.ReadToEndAsync().WaitAsync(Patience)}";
            var said = await Ask!(int.Parse(port.Groups[1].ValueSpan, CultureInfo.InvariantCulture)).WaitAsync(Patience);
            return Regex.IsMatch(said, Says) ? "" : $"{Command}: {said}";
        }
        catch (Exception failed) when (failed is IOException or HttpRequestException or SocketException or TimeoutException)
        {
            process.Kill();
            return $"{Command}: {failed.Message}\n{await process.StandardError.ReadToEndAsync()}";
        }
        finally
        {
            process.Kill();
            await process.WaitForExitAsync();
        }
    }
}
