using System.Collections.Immutable;

namespace Gossip.Core.Templates;

/// <summary>
/// The free ports of a pod's first container, as in <c>game/UDP,admin/TCP</c>. At its launch they become host ports of that container.
/// So runtimes publish them like any other, and the launch that they keep on disk tells a restarted node the numbers.
/// </summary>
static class FreePortAnnotation
{
    public const string Key = "gossip.dev/free-ports";

    public static bool IsOn(PodTemplate template) => template.Annotations[Key] is { Length: > 0 };

    public static ImmutableArray<FreePort> Of(PodTemplate template) => IsOn(template) ? Read(template.Annotations[Key]!) ?? [] : [];

    public static string Write(IEnumerable<FreePort> ports) =>
        string.Join(',', ports.Select(port => $"{port.Name}/{(port.Protocol == PortProtocol.Udp ? "UDP" : "TCP")}"));

    public static void Check(Labels annotations, ImmutableArray<ContainerSpec> containers, TemplateFaults faults)
    {
        if (annotations[Key] is not { } text) return;
        const string Field = $"metadata.annotations[{Key}]";
        if (Read(text) is not { } ports)
        {
            faults.Refuse(Field, $"is not a list of at most {FreePort.MaxCount} ports with different names, such as game/UDP,admin/TCP");
            return;
        }
        foreach (var declared in containers.SelectMany(container => container.Ports))
            faults.RefuseIf(ports.Any(port => port.Name == declared.Name), Field, $"a container has a port named {declared.Name} too");
    }

    /// <summary>The template to launch, with these numbers in place of any that it had.</summary>
    public static PodTemplate WithChosen(PodTemplate template, ImmutableArray<ChosenPort> chosen)
    {
        if (chosen.IsEmpty) return template;
        var declared = WithoutChosen(template).Containers[0].Ports;
        return WithPorts(template, declared.AddRange(chosen.Select(port => port.AsPublished())));
    }

    public static PodTemplate WithoutChosen(PodTemplate launched)
    {
        if (Of(launched) is not [_, ..] free) return launched;
        return WithPorts(launched, launched.Containers[0].Ports.RemoveAll(port => free.Any(one => one.Name == port.Name)));
    }

    /// <summary>The numbers in a template that was launched.</summary>
    public static ImmutableArray<ChosenPort> ChosenIn(PodTemplate launched)
    {
        if (!IsOn(launched)) return [];
        return
        [
            .. from free in Of(launched)
               from port in launched.Containers[0].Ports
               where port.Name == free.Name
               select new ChosenPort(port.Name, port.Number, port.Protocol),
        ];
    }

    static PodTemplate WithPorts(PodTemplate template, ImmutableArray<ContainerPort> ports) =>
        template with { Containers = template.Containers.SetItem(0, template.Containers[0] with { Ports = ports }) };

    static ImmutableArray<FreePort>? Read(string text)
    {
        var ports = ImmutableArray.CreateBuilder<FreePort>();
        foreach (var item in ContainerAnnotations.Split(text))
        {
            if (item.Split('/') is not [var name, ("TCP" or "UDP") and var protocol]) return null;
            var isNewName = NameGrammar.IsPortName(name) && !ports.Any(port => port.Name == name);
            if (!isNewName || ports.Count == FreePort.MaxCount) return null;
            ports.Add(new FreePort(name, protocol == "UDP" ? PortProtocol.Udp : PortProtocol.Tcp));
        }
        return ports.DrainToImmutable();
    }
}
