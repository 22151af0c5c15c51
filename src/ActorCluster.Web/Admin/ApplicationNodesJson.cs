using System.Text.Json;
using ActorCluster.Protocol.Deployments;

namespace ActorCluster.Web.Admin;

/// <summary>Writes the application nodes of a health report.</summary>
static class ApplicationNodesJson
{
    /// <summary>The most nodes that are listed, because probes read the report every few seconds.</summary>
    const int MaxNodes = 20;

    /// <summary>Writes the number of nodes and those with the highest CPU or memory usage, or nothing if none is attached.</summary>
    public static void Write(Utf8JsonWriter json, IReadOnlyList<DeployedNode> nodes)
    {
        if (nodes.Count == 0) return;
        json.WriteStartObject("applicationNodes"u8);
        json.WriteNumber("count"u8, nodes.Count);
        json.WriteStartArray("busiest"u8);
        foreach (var node in nodes.OrderByDescending(node => Math.Max(node.CpuPercent, node.MemoryPercent)).Take(MaxNodes))
        {
            json.WriteStartObject();
            json.WriteString("name"u8, node.Name);
            json.WriteString("application"u8, node.Application);
            json.WriteString("version"u8, node.Version);
            json.WriteNumber("activations"u8, node.Guests);
            json.WriteNumber("cpuPercent"u8, node.CpuPercent);
            json.WriteNumber("memoryPercent"u8, node.MemoryPercent);
            json.WriteBoolean("draining"u8, node.IsDraining);
            if (node.Impairment.Length > 0) json.WriteString("impairment"u8, node.Impairment);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }
}
