using Gossip.Cli.Client;
using Gossip.Formats.Input;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli;

/// <summary>The manifests of <c>examples/manifests</c>, carried inside the program so that the demo needs no checkout.</summary>
static class ExampleManifests
{
    public static CheckedFiles Read(string file)
    {
        using var stream = typeof(ExampleManifests).Assembly.GetManifestResourceStream($"examples/{file}")
            ?? throw new CliFailure($"this build does not include examples/manifests/{file}");
        using var reader = new StreamReader(stream);
        var conversion = Conversion.Of(ManifestReader.Read(file, reader.ReadToEnd()));
        return new CheckedFiles(conversion, ManifestValidator.DefaultNamespace).ThrowIfInvalid();
    }
}
