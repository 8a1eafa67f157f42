using System.Net;
using System.Text;

namespace Gossip.Kubernetes.Tests.Gateways;

/// <summary>Sends what the dashboard's page sends, with any headers changed. Paths go out exactly as written.</summary>
sealed class PageClient(string root) : IDisposable
{
    readonly HttpClient http = new(new SocketsHttpHandler { AllowAutoRedirect = false });

    public string? Token { get; set; } = "none";

    public void Dispose() => http.Dispose();

    /// <param name="headers">Each as <c>Name: value</c>.</param>
    public Task<HttpResponseMessage> SendAsync(string path, string? json = null, params string[] headers)
    {
        var url = new Uri(root + path, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        var request = new HttpRequestMessage(json is null ? HttpMethod.Get : HttpMethod.Post, url);
        if (json is not null) request.Content = new StringContent(json, Encoding.UTF8, "application/json");
        if (Token is not null) request.Headers.Add("Gossip-Session", Token);
        foreach (var header in headers.Select(line => line.Split(": ", 2))) request.Headers.TryAddWithoutValidation(header[0], header[1]);
        return http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    public async Task<HttpStatusCode> CodeAsync(string path, string? json = null, params string[] headers)
    {
        using var response = await SendAsync(path, json, headers);
        return response.StatusCode;
    }

    public async Task<string> TextAsync(string path, string? json = null, params string[] headers)
    {
        using var response = await SendAsync(path, json, headers);
        return await response.Content.ReadAsStringAsync();
    }
}
