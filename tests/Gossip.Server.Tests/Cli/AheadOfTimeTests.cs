using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text.Json.Nodes;

namespace Gossip.Cli.Tests;

/// <summary>What the analyzers miss and the native compiler rejects. CI does not run that compiler.</summary>
public sealed class AheadOfTimeTests
{
    /// <summary>A collection expression calls it, unseen, for elements that are a JsonObject instead of a JsonNode.</summary>
    [Fact]
    public void Nothing_calls_the_generic_Add_of_JsonArray()
    {
        string[] assemblies =
        [
            .. Directory.GetFiles(AppContext.BaseDirectory, "Gossip.*.dll")
                .Where(file => !file.EndsWith(".Tests.dll", StringComparison.Ordinal)),
            Path.Combine(AppContext.BaseDirectory, "gossip.dll"),
        ];
        JsonArray mistake = [.. new[] { new JsonObject() }];

        Assert.Single(mistake);
        Assert.True(CallsGenericAdd(typeof(AheadOfTimeTests).Assembly.Location));
        Assert.All(assemblies, file => Assert.False(CallsGenericAdd(file), $"{file}: cast the elements of a JsonArray to JsonNode"));
    }

    static bool CallsGenericAdd(string file)
    {
        using var image = new PEReader(File.OpenRead(file));
        var metadata = image.GetMetadataReader();
        return metadata.MemberReferences.Select(metadata.GetMemberReference).Any(member =>
            metadata.GetString(member.Name) == "Add" && member.Parent.Kind == HandleKind.TypeReference
            && metadata.GetString(metadata.GetTypeReference((TypeReferenceHandle)member.Parent).Name) == "JsonArray"
            && metadata.GetBlobReader(member.Signature).ReadSignatureHeader().IsGeneric);
    }
}
