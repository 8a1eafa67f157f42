using System.ComponentModel;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Client;

/// <summary>The certificates and the token that a context of a kubeconfig gives.</summary>
/// <param name="Roots">Empty for those of the system.</param>
sealed record KubeconfigAccess(X509Certificate2Collection Roots, X509Certificate2? Certificate, string AccessToken)
{
    static readonly TimeSpan PluginTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Whether these are the CAs of a Gossip cluster, which sign for nobody else.</summary>
    public static bool AreOfGossip(X509Certificate2Collection roots) =>
        roots.Count > 0 && roots.All(root => root.Subject.StartsWith("CN=gossip ", StringComparison.Ordinal));

    /// <param name="file">The kubeconfig. Relative paths start at its directory.</param>
    /// <exception cref="CliFailure">A certificate cannot be read, or the credential plugin failed.</exception>
    public static KubeconfigAccess Read(string file, JsonNode? cluster, JsonNode? user)
    {
        var directory = Path.GetDirectoryName(file)!;
        try
        {
            var roots = new X509Certificate2Collection();
            roots.ImportFromPem(Pem(cluster, "certificate-authority", directory));
            var (certificate, key) = (Pem(user, "client-certificate", directory), Pem(user, "client-key", directory));
            var token = (user.Below("token") ?? user.Below("auth-provider", "config", "id-token")).AsText();
            if (user.Below("exec") is JsonObject plugin)
            {
                var status = Run(plugin, directory).Below("status");
                token = status.Below("token").AsText();
                if (status.Below("clientCertificateData").AsText() is { Length: > 0 } issued)
                    (certificate, key) = (issued, status.Below("clientKeyData").AsText());
                else if (token.Length == 0) throw new IOException("the credential plugin gave no token and no certificate");
            }
            return new(roots, certificate.Length == 0 || key.Length == 0 ? null : X509Certificate2.CreateFromPem(certificate, key), token);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException or CryptographicException
            or ArgumentException or JsonException or Win32Exception or InvalidOperationException)
        {
            throw new CliFailure($"{file}: cannot read the credentials: {error.Message.TrimEnd('.')}. "
                + "Fix the entry, or ask an administrator for a new kubeconfig");
        }
    }

    /// <summary>From <c>FIELD-data</c> in base64, or from the file that <c>FIELD</c> names. Empty without both.</summary>
    static string Pem(JsonNode? entry, string field, string directory) =>
        entry.Below($"{field}-data").AsText() is { Length: > 0 } data ? Encoding.UTF8.GetString(Convert.FromBase64String(data))
        : entry.Below(field).AsText() is { Length: > 0 } path ? File.ReadAllText(Path.Combine(directory, path))
        : "";

    /// <summary>Runs a credential plugin, which prints an ExecCredential (client.authentication.k8s.io).</summary>
    static JsonNode? Run(JsonObject plugin, string directory)
    {
        var command = plugin["command"].AsText();
        var start = new ProcessStartInfo(
            Path.GetFileName(command) == command ? command : Path.Combine(directory, command),
            (plugin["args"] as JsonArray ?? []).Select(argument => argument.AsText()));
        foreach (var variable in plugin["env"] as JsonArray ?? [])
            start.Environment[variable.Below("name").AsText()] = variable.Below("value").AsText();
        start.Environment["KUBERNETES_EXEC_INFO"] = new JsonObject
        {
            ["apiVersion"] = plugin["apiVersion"].AsText(),
            ["kind"] = "ExecCredential",
            ["spec"] = new JsonObject { ["interactive"] = !Console.IsInputRedirected },
        }.ToJsonString();
        var output = "";
        // It shares our input and errors, because it may prompt the user.
        var exitCode = ProgramRunner.StreamAsync(
            start, PluginTimeout, write: null, async stream => output = await ProgramRunner.ReadMessageAsync(stream), readErrors: null,
            readsData: true).GetAwaiter().GetResult();
        if (exitCode != 0) throw new IOException($"'{command}' failed with exit code {exitCode}");
        return JsonNode.Parse(output);
    }
}
