namespace Gossip.Formats.Score;

/// <summary>Checks how converted workloads fit to each other and to those in the cluster.</summary>
static class WorkloadChecks
{
    public static void Run(
        WorkloadConverter[] converted, IEnumerable<Application> applications, Neighbours neighbours, ConvertContext context)
    {
        var services = applications.Select(Inventory.Of).Concat(context.Applied).SelectMany(inventory => inventory.Objects)
            .Where(name => name.Kind == "Service" && name.Namespace == context.Namespace).Select(name => name.Name).ToHashSet();
        foreach (var use in converted.SelectMany(workload => workload.Uses))
        {
            foreach (var service in use.Instance.Services.Where(service => !services.Contains(service)))
            {
                if (neighbours.PortsOf(service) is { Count: 0 })
                    use.Resource.Field.Error($"waits for the workload {service}, which has no Service: give that one service.ports");
                else use.Resource.Field.Warn($"the workload starts only when the Service {service} is ready: apply that too");
            }
            var outputs = ObjectMeta.HashOf(use.Instance.Outputs);
            var stale = neighbours.Others.Where(other => other.Find(use.Instance.Uid)?.Outputs is { } old && old != outputs)
                .Select(other => other.Name).ToArray();
            if (stale.Length > 0) use.Resource.Field.Warn($"gets new outputs, so apply its other users again: {Field.List(stale)}");
        }
        CheckStartOrder(converted, neighbours);
    }

    /// <summary>Workloads that wait for each other would never start.</summary>
    static void CheckStartOrder(WorkloadConverter[] converted, Neighbours neighbours)
    {
        var waits = converted.Select(workload => workload.Record).Concat(neighbours.Others).DistinctBy(record => record.Name)
            .ToDictionary(record => record.Name, record => record.WaitsFor);
        Graph.Sort(converted.Select(workload => workload.Record.Name), name => waits.GetValueOrDefault(name, []), out var cycle);
        var closing = from workload in converted
                      let index = Array.IndexOf(cycle, workload.Record.Name)
                      where index >= 0
                      select workload.Uses.First(use => use.Instance.Services.Contains(cycle[index + 1]));
        closing.FirstOrDefault()?.Resource.Field.Error(
            $"workloads wait for each other in a cycle ({string.Join(" -> ", cycle)}): give one of the resources the param 'wait: false'");
    }
}
