using System.Text.Json;
using ActorCluster.Protocol;
using ActorCluster.Web.Access;
using Google.Protobuf;

namespace ActorCluster.Web.Admin;

/// <summary>
/// Serves GET for the /health endpoints, /v1/members, /v1/groups and /v1/partitions from this node's own state, without contacting other nodes.
/// </summary>
sealed class AdminHandler(string self, IAdminQueries admin, HttpGate? gate)
{
    readonly NodeHealth _health = new(self, admin);

    public ValueTask WriteViewAsync(HttpContext http, Func<IAdminQueries, IMessage> view) => admin.Starting is { Length: > 0 } reason
        ? JsonResponse.WriteAsync(http, Failures.NotExecuted(ErrorCode.NotAMember, reason))
        : JsonResponse.WriteAsync(http, StatusCodes.Status200OK, view(admin));

    public ValueTask WriteLivenessAsync(HttpContext http) => WriteAsync(http, ReportFor(http), isGood: true);

    public ValueTask WriteReadinessAsync(HttpContext http) =>
        admin.Starting is { Length: > 0 } ? WriteAsync(http, ReportFor(http), isGood: false) : WriteReadyAsync(http, ReportFor(http));

    public ValueTask WriteClusterHealthAsync(HttpContext http) =>
        admin.Starting is { Length: > 0 } ? WriteAsync(http, ReportFor(http), isGood: false) : WriteClusterAsync(http, ReportFor(http));

    /// <summary>
    /// Any warning can name kinds, methods and grains, so a caller that lacks a required token gets only their number, and no application nodes.
    /// </summary>
    HealthReport ReportFor(HttpContext http)
    {
        var report = _health.Report() with { ApplicationNodes = [.. admin.ApplicationNodes()] };
        if (report is { Warnings.Count: 0, ApplicationNodes.Count: 0 } || gate is null || gate.IsAuthenticated(http)) return report;
        return report with
        {
            Warnings = report.Warnings.Count == 0 ? [] : [$"{report.Warnings.Count} warning(s); send a token or run actorctl status to read them"],
            ApplicationNodes = [],
        };
    }

    ValueTask WriteReadyAsync(HttpContext http, HealthReport report) =>
        WriteAsync(http, report with { Warnings = [.. report.Broken, .. report.Warnings] }, report.IsReady);

    ValueTask WriteClusterAsync(HttpContext http, HealthReport report) =>
        WriteAsync(http, report with { Reasons = [.. report.Reasons, .. report.Broken] }, report.IsWhole);

    static ValueTask WriteAsync(HttpContext http, HealthReport report, bool isGood) =>
        JsonResponse.WriteAsync(
            http,
            isGood ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable,
            (report, isGood),
            static (json, r) => Write(json, r.report, r.isGood));

    static void Write(Utf8JsonWriter json, HealthReport report, bool isGood)
    {
        json.WriteStartObject();
        json.WriteString("status"u8, !isGood ? "Unhealthy"u8 : report.Warnings.Count > 0 ? "Degraded"u8 : "Healthy"u8);
        json.WriteString("node"u8, report.Node);
        json.WriteString("state"u8, report.State);
        json.WriteBoolean("formed"u8, report.Formed);
        Write(json, "waitingFor", report.WaitingFor);
        Write(json, "reasons", report.Reasons);
        Write(json, "warnings", report.Warnings);
        ApplicationNodesJson.Write(json, report.ApplicationNodes);
        json.WriteEndObject();
    }

    static void Write(Utf8JsonWriter json, string name, IReadOnlyList<string> texts)
    {
        json.WriteStartArray(name);
        foreach (var text in texts) json.WriteStringValue(text);
        json.WriteEndArray();
    }
}
