using System.Text.RegularExpressions;
using ActorCluster.Testing.Pages;

namespace ActorCluster.Repository.Tests.Reference;

/// <summary>Generates the index of gRPC methods from their .proto files.</summary>
static partial class GrpcPage
{
    const string Contract = "protos/actorcluster/v1/api.proto";
    const string StreamContract = "protos/actorcluster/v1/stream.proto";

    public static string Write() =>
        $"The cluster port serves the package `actorcluster.v1`. All methods and fields are documented in [`api.proto`](../../{Contract}) and "
            + $"[`stream.proto`](../../{StreamContract}). For usage, see [gRPC API](grpc-api.md).\n\n"
        + Markdown.Table(["service", "methods"], Rows());

    static IEnumerable<string[]> Rows() =>
        from Match service in Service().Matches(SourceTree.Read(Contract) + SourceTree.Read(StreamContract))
        let methods = Method().Matches(service.Groups["methods"].Value).Select(Name)
        select new[] { Markdown.Code(service.Groups["name"].Value), string.Join(", ", methods) };

    static string Name(Match method) => Markdown.Code(method.Groups["name"].Value) + (method.Groups["stream"].Success ? " (streaming)" : "");

    [GeneratedRegex(@"^service (?<name>\w+) {\n(?<methods>.*?)^}", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Service();

    [GeneratedRegex(@"^  rpc (?<name>\w+)\((stream )?\w+\) returns \((?<stream>stream )?\w+\);", RegexOptions.Multiline)]
    private static partial Regex Method();
}
