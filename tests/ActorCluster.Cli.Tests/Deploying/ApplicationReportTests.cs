using ActorCluster.Cli.Health;
using ActorCluster.Cli.Rendering;
using ActorCluster.Protocol.Deployments;
using Spectre.Console;

namespace ActorCluster.Cli.Tests.Deploying;

/// <summary>Tests how <c>actorctl status</c> presents hundreds of application nodes.</summary>
public class ApplicationReportTests
{
    static readonly DeploymentReport Report = new()
    {
        Applications =
        {
            new DeployedApplication { Name = "depot", Summary = "1.0 on 0 nodes", Waiting = 7 },
            new DeployedApplication { Name = "shop", Summary = "2.0 on 300 nodes", Nodes = 300, ApplicationNodes = 300 },
            new DeployedApplication { Name = "storage", Summary = "3.0 on 3 nodes", Nodes = 3 },
        },
        Nodes =
        {
            Enumerable.Range(100, 300).Select(i => new DeployedNode
            {
                Name = $"app{i}",
                Application = "shop",
                Version = "2.0",
                IsApplicationNode = true,
                Guests = 10,
                CpuPercent = i == 390 ? 95u : 5u,
                MemoryPercent = i == 391 ? 90u : 5u,
                IsDraining = i is 100 or 399,
            }),
        },
    };

    [Fact]
    public void The_table_is_limited_to_the_busiest_nodes()
    {
        using var output = new StringWriter();
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(output), Ansi = AnsiSupport.No });
        console.Profile.Width = 100;
        console.Write(ApplicationNodeTable.Of(Report.Nodes));

        var text = output.ToString();
        Assert.Equal(ApplicationNodeTable.MaxRows, text.Split('\n').Count(line => line.Contains("shop", StringComparison.Ordinal)));
        Assert.Matches(@"(?s)app100\W+Draining.*app390\W+Up\W+shop\W+2\.0\W+10\W+95 %\W+5 %\W+app391.*the 16 busiest of 300", text);
    }

    [Fact]
    public void Each_application_has_its_totals_and_waiting_grains_are_only_a_warning()
    {
        var findings = DeploymentFindings.Versions(Report).ToList();
        Assert.Equal(
            [
                "depot: 1.0 on 0 nodes; 7 grains waiting",
                "shop: 2.0 on 300 nodes; 3000 activations on 300 application nodes (2 draining), 0 grains waiting",
                "storage: 3.0 on 3 nodes",
            ],
            findings.Select(finding => finding.What));
        Assert.Equal([true, false, false], findings.Select(finding => finding.Advice is not null));
        Assert.DoesNotContain(findings, finding => finding.IsProblem);
    }

    [Fact]
    public void The_json_has_all_nodes_and_no_embedded_application() =>
        Assert.Equal([("depot", 7u, 0), ("shop", 0u, 300)], ApplicationJson.Of(Report)!.Select(a => (a.Name, a.Waiting, a.Nodes.Count)));
}
