using Gossip.Core.Pods.Configuration;
using Gossip.Core.Ports;
using Gossip.Core.Templates;

namespace Gossip.Runtimes.Docker;

/// <inheritdoc cref="IEngineImages"/>
sealed class EngineImages(Engine engine, ImageCollector collector)
{
    /// <inheritdoc cref="IEngineImages.DescribeAsync"/>
    public async Task<ImageDescription?> DescribeAsync(ImageQuery query, CancellationToken cancel)
    {
        try
        {
            if (!ImageName.TryRead(query.Image, out var name)
                || await engine.FindImageAsync(query.Image, cancel).ConfigureAwait(false) is not { } image
                || !collector.IsOpenTo(image, null, query.Namespace, RegistryKeyring.For(name, query.Credentials))) return null;
            var check = image.Config?.Healthcheck is not { } own ? null : new ImageHealthCheck(
                [.. own.Test ?? []], own.Interval ?? default, own.Timeout ?? default, own.StartPeriod ?? default,
                own.StartInterval ?? default, own.Retries ?? 0);
            return new ImageDescription(
                ImageOrigin.Engine, $"sha256:{image.ID.Split(':')[^1]}", [.. image.Config?.Volumes?.Keys ?? []],
                [.. image.Config?.ExposedPorts?.Keys ?? []], check);
        }
        catch (EngineFault)
        {
            return null; // the registry may still know it
        }
    }
}
