// The context of the snippets in docs/guides/hosting.md. Each comment stands for the snippet that contains its text.
using Microsoft.AspNetCore.Builder;

/*public sealed record CartState*/

/*class QuoteGrain*/

/*class CustomerGrain*/

public interface IQuote : IGrain
{
    Task<decimal> Price(int count);
}

public interface IPriceList
{
    decimal Of(string sku);
}

public interface ICustomer : IGrain
{
    Task<int> CountOrders(CancellationToken ct);
}

public sealed record Order(string Customer);

public sealed class ShopDb : IAsyncDisposable
{
    public DatabaseFacade Database { get; } = new();

    public IQueryable<Order> Orders => Array.Empty<Order>().AsQueryable();

    public ValueTask DisposeAsync() => default;
}

static class Startup
{
    static void Run(string[] args)
    {
        /*WebApplication.CreateBuilder*/
    }

    static void Configure(WebApplicationBuilder builder)
    {
        /*RunBeforeNodeStarts*/
        /*Environment.MachineName*/
        /*AddActorClusterClient*/
        /*AddHealthChecks*/
    }

    static void Authorize(WebApplicationBuilder builder)
    {
        /*AddAuthorizationBuilder*/
    }

    static void Map(WebApplication app)
    {
        /*.MapActorCluster();*/
        /*api.Route*/
    }
}

// Stands in for Entity Framework Core, which the tests do not reference.
namespace Microsoft.EntityFrameworkCore
{
    public interface IDbContextFactory<T>
    {
        Task<T> CreateDbContextAsync(CancellationToken ct);
    }

    public sealed class DatabaseFacade
    {
        public Task MigrateAsync(CancellationToken ct) => Task.CompletedTask;
    }

    public static class Queries
    {
        public static Task<int> CountAsync<T>(this IQueryable<T> rows, Func<T, bool> filter, CancellationToken ct) =>
            Task.FromResult(rows.Count(filter));
    }
}
