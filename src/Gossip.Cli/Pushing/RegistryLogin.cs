using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gossip.Cli.Pushing;

/// <summary>Puts a registry's password and authority where Docker, Podman, skopeo and the .NET SDK look for them.</summary>
/// <param name="registry">Host and port.</param>
sealed class RegistryLogin(string registry)
{
    static string Home => Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);

    /// <summary>All four tools read it.</summary>
    static string DockerConfig => Path.Combine(
        Environment.GetEnvironmentVariable("DOCKER_CONFIG") is { Length: > 0 } named ? named : Path.Combine(Home, ".docker"),
        "config.json");

    /// <summary>Podman and skopeo trust it for this registry only.</summary>
    public string UserAuthority => Path.Combine(Home, ".config", "containers", "certs.d", registry, "ca.crt");

    /// <summary>The Docker daemon reads it at each push.</summary>
    public string DockerAuthority => $"/etc/docker/certs.d/{registry}/ca.crt";

    /// <returns>The file, or the credential helper that it names.</returns>
    public string SavePassword(string password, CancellationToken cancel = default)
    {
        const string User = "gossip"; // the registry ignores it, and a real name may have a colon, which basic authentication cannot carry
        var file = File.Exists(DockerConfig) ? File.ResolveLinkTarget(DockerConfig, true)?.FullName ?? DockerConfig : DockerConfig;
        try
        {
            var text = File.Exists(file) ? File.ReadAllText(file) : "";
            var config = string.IsNullOrWhiteSpace(text) ? [] : JsonNode.Parse(text)?.AsObject() ?? [];
            var helper = (string?)(config["credHelpers"]?[registry] ?? config["credsStore"]) is { Length: > 0 } name
                ? $"docker-credential-{name}"
                : null;
            if (helper is not null)
                Store(helper, new JsonObject { ["ServerURL"] = registry, ["Username"] = User, ["Secret"] = password }, cancel);
            (config["auths"] ??= new JsonObject())[registry] = helper is null
                ? new JsonObject { ["auth"] = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User}:{password}")) }
                : new JsonObject();
            OwnerOnly.CreateFolder(Path.GetDirectoryName(Path.GetFullPath(file))!);
            var beside = $"{file}.{Environment.ProcessId}";
            OwnerOnly.Write(beside, config.ToJsonString(new JsonSerializerOptions { WriteIndented = true }));
            File.Move(beside, file, overwrite: true);
            return helper ?? file;
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException or JsonException or InvalidOperationException
            or ArgumentException or Win32Exception)
        {
            throw new CliFailure($"cannot save the login by {file}: {failed.Message.TrimEnd('.')}. Fix the file, or use --print");
        }
    }

    /// <summary>A certificate is public, so the file and its directories get the usual modes.</summary>
    /// <returns>False if this user may not write there.</returns>
    public static bool TrySaveAuthority(string file, string pem)
    {
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllText(file, pem);
            return true;
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    static void Store(string helper, JsonObject credential, CancellationToken cancel)
    {
        var timeout = TimeSpan.FromMinutes(2); // it may wait for the user to unlock a keychain
        var exitCode = ProgramRunner.StreamAsync(
            new ProcessStartInfo(helper, ["store"]), timeout, ProgramRunner.Text(credential.ToJsonString()), read: null, readErrors: null,
            cancel).GetAwaiter().GetResult();
        if (exitCode != 0) throw new IOException($"{helper} failed with exit code {exitCode}");
    }
}
