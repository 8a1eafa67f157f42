using System.Text;
using System.Text.Json;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;

namespace Gossip.Core.Tests.Tables.Claims;

/// <summary>Which PersistentVolume a claim gets, as a table.</summary>
public class VolumeChoiceTests
{
    static readonly ObjectName Data = new("PersistentVolumeClaim", "default", "data");

    static Func<string, ReadOnlyMemory<byte>> Fields(string json) => path =>
    {
        var at = JsonDocument.Parse(json).RootElement;
        foreach (var step in path.Split('.')[1..])
            if (!at.TryGetProperty(step, out at)) return default;
        return Encoding.UTF8.GetBytes(at.GetRawText());
    };

    static VolumeSpec Volume(string name, string spec) => VolumeSpec.Read(
        Uid.None, name, Fields($$"""{"hostPath":{"path":"/x"},"accessModes":["ReadWriteOnce"],{{spec}}}"""), new TemplateFaults());

    static readonly VolumeSpec[] Volumes =
    [
        Volume("big", """ "capacity":{"storage":"100Gi"} """),
        Volume("small", """ "capacity":{"storage":"1Gi"} """),
        Volume("middle", """ "capacity":{"storage":"10Gi"} """),
        Volume("fast", """ "capacity":{"storage":"10Gi"},"storageClassName":"fast" """),
        Volume("kept", """ "capacity":{"storage":"50Gi"},"storageClassName":"kept","claimRef":{"namespace":"default","name":"data"} """),
        Volume("anothers", """ "capacity":{"storage":"2Gi"},"claimRef":{"namespace":"other","name":"data","uid":"x"} """),
        Volume("released", """ "capacity":{"storage":"2Gi"},"claimRef":{"namespace":"default","name":"data","uid":"x"} """),
    ];

    [Theory]
    [InlineData("2Gi", "", "middle")]
    [InlineData("1Gi", "", "small")]
    [InlineData("20Gi", "", "big")]
    [InlineData("200Gi", "", null)]
    [InlineData("1Gi", ""","storageClassName":"fast" """, "fast")]
    [InlineData("1Gi", ""","storageClassName":"kept" """, "kept")]
    [InlineData("1Gi", ""","storageClassName":"none" """, null)]
    [InlineData("1Gi", ""","volumeName":"fast" """, "fast")]
    [InlineData("1Gi", ""","volumeName":"released" """, null)]
    [InlineData("1Gi", ""","accessModes":["ReadWriteMany"] """, null)]
    [InlineData("1Gi", ""","selector":{"matchLabels":{"a":"b"}} """, null)]
    [InlineData("1Gi", ""","volumeMode":"Block" """, null)]
    public void A_claim_gets_the_smallest_that_fits(string size, string more, string? expected)
    {
        var terms = ClaimTerms.Read(Fields($$$"""{"resources":{"requests":{"storage":"{{{size}}}"}}{{{more}}} }"""));
        Assert.Equal(expected, VolumeChoice.Fitting(Data, terms, Volumes).FirstOrDefault()?.Name);
        Assert.Equal(expected is null, VolumeChoice.WhyNone(Data, terms, Volumes) != "it is about to be bound to a PersistentVolume");
    }

    [Theory]
    [InlineData("{}", "other", false)] // a folder of its first node
    [InlineData("""{"storageClassName":"standard"}""", "other", false)]
    [InlineData("""{"storageClassName":""}""", "other", true)]
    [InlineData("""{"storageClassName":"fast"}""", "other", true)]
    [InlineData("""{"volumeName":"gone"}""", "other", true)]
    [InlineData("{}", "data", true)] // one is kept for it
    public void Claims_are_for_volumes_where_their_users_say_so(string spec, string name, bool expected) => Assert.Equal(
        expected, VolumeChoice.IsFor(Data with { Name = name }, ClaimTerms.Read(Fields(spec)), Volumes, makesNone: false));
}
