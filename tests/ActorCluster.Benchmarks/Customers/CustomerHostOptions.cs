using System.CommandLine;
using System.Net;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>The command-line options that pass <see cref="CustomerSettings"/> to a node or a silo.</summary>
sealed class CustomerHostOptions
{
    readonly Option<StateStyle?> _style = new("--customers");
    readonly Option<string?> _web = new("--web");

    public static string[] Arguments(CustomerSettings settings, IPEndPoint web) => settings.UsesEndpoints
        ? ["--customers", settings.Style.ToString(), "--web", web.ToString()]
        : ["--customers", settings.Style.ToString()];

    public void AddTo(Command command)
    {
        command.Add(_style);
        command.Add(_web);
    }

    public bool IsEnabled(ParseResult parsed) => parsed.GetValue(_style) is not null;

    /// <summary>Adds the application's services. Call it before adding the node or silo, so that the endpoints listen once that is ready.</summary>
    public void AddServices(ParseResult parsed, IServiceCollection services, Func<IServiceProvider, StateStyle, GrainCustomers> customers)
    {
        if (parsed.GetValue(_style) is not { } style) return;
        services.AddSingleton<IPrices, PriceCache>();
        if (parsed.GetValue(_web) is { } web)
            services.AddHostedService(provider => new CustomerEndpoints(IPEndPoint.Parse(web), customers(provider, style)));
    }
}
