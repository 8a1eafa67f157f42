using Gossip.Kubernetes.Tests.Webhooks;
using Gossip.Kubernetes.Webhooks;

namespace Gossip.Kubernetes.Tests.Cel;

/// <summary>For tests of rules, policies and match conditions through the API.</summary>
public abstract class ExpressionTest : WebhookTest
{
    /// <summary>Stores an object without evaluating or rejecting its expressions, as 0.5.0 did.</summary>
    protected Task<string> StoreAsync(string path, string body) => WarningsAsync(HttpMethod.Post, path, body, isRestore: true);

    /// <summary>Of a write that must succeed, a line each.</summary>
    protected async Task<string> WarningsAsync(HttpMethod method, string path, string body, bool isRestore = false)
    {
        var type = method == HttpMethod.Patch ? "application/merge-patch+json" : "application/yaml";
        using var request = new HttpRequestMessage(method, path) { Content = new StringContent($"---\n{body}", null, type) };
        if (isRestore) request.Headers.Add(Requester.RestoreHeader, "true");
        using var response = await Served.Http.SendAsync(request);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return string.Join('\n', response.Headers.Warning.Select(warning => warning.Text[1..^1].Replace("\\\"", "\"")));
    }
}
