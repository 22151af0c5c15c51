using System.Text.RegularExpressions;
using ActorCluster.Protocol;
using ActorCluster.Testing.Pages;
using ActorCluster.Web;
using ActorCluster.Web.Grpc;

namespace ActorCluster.Repository.Tests.Reference;

/// <summary>Generates the page of error codes from the comments in outcome.proto.</summary>
static partial class ErrorsPage
{
    public static string Write() =>
        "Every API returns the same codes: HTTP in the `code` of the problem details, gRPC in the trailer `actorcluster-code`, "
            + "and .NET in the exception's `Error`. "
        + "[The outcome of a request](../tutorial/concepts.md#how-a-request-ends) takes precedence: "
        + "a request with the outcome `Unknown` returns 504 and `DEADLINE_EXCEEDED`, unless the table says otherwise.\n\n"
        + Markdown.Table(["code", "HTTP", "gRPC", "meaning"], Codes());

    static IEnumerable<string[]> Codes()
    {
        var declared = Declared().Matches(SourceTree.Read("protos/actorcluster/outcome.proto")).ToDictionary(
            code => code.Groups["name"].Value.Replace("_", "", StringComparison.Ordinal),
            StringComparer.OrdinalIgnoreCase);
        foreach (var code in Enum.GetValues<ErrorCode>().Where(code => code != ErrorCode.None))
        {
            var failure = new Failure { Code = code, Outcome = OutcomeKind.NotExecuted };
            yield return
            [
                Markdown.Code(code.ToString()),
                $"{HttpErrors.StatusOf(failure)}",
                Markdown.Code(ScreamingCase().Replace(GrpcErrors.StatusOf(failure).ToString(), "_").ToUpperInvariant()),
                declared[code.ToString()].Groups["meaning"].Value,
            ];
        }
    }

    [GeneratedRegex(@"^  (?<name>[A-Z_]+) = \d+; *// (?<meaning>.+)$", RegexOptions.Multiline)]
    private static partial Regex Declared();

    [GeneratedRegex("(?<=[a-z])(?=[A-Z])")]
    private static partial Regex ScreamingCase();
}
