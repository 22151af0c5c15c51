using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Market.Checks;

public static class CheckEndpoints
{
    /// <summary>Maps <c>POST /checks/NAME</c>, which runs a check in this process and returns "passed" or the failure.</summary>
    public static void MapChecks(this IEndpointRouteBuilder routes, Func<Caller> getCaller) => routes.MapPost("/checks/{name}", async (string name) =>
    {
        using var timeout = new CancellationTokenSource(2 * Check.Timeout);
        try
        {
            var check = (Check)Activator.CreateInstance(typeof(Check).Assembly.GetType($"Market.Checks.{name}", throwOnError: true)!)!;
            check.Caller = getCaller();
            var runs = Enumerable.Range(10, check.Runs).Select(run => check.RunAsync($"{check.Caller.Name}-{name}-{run}", timeout.Token));
            await Task.WhenAll(runs).WaitAsync(timeout.Token);
            return Results.Text("passed");
        }
        catch (Exception e)
        {
            return Results.Text(e.ToString(), statusCode: StatusCodes.Status500InternalServerError);
        }
    });
}
