using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Hosting;

/// <summary>Creates the grains of one class, each with its own scope in the application's services.</summary>
sealed class GrainMaker
{
    readonly IServiceProvider _services;
    readonly ObjectFactory _make;
    readonly Func<GrainName, object>? _makeLogger;
    readonly bool _needsServices;
    readonly ILogger _logger;

    public GrainMaker(IServiceProvider services, Type type)
    {
        _services = services;
        _logger = services.GetRequiredService<ILoggerFactory>().CreateLogger(type);
        var parameters = type.GetConstructors() is [var only] ? only.GetParameters() : [];
        // The container may choose any constructor, so one without parameters does not make a scope unnecessary.
        _needsServices = type.GetConstructors().Any(constructor => constructor.GetParameters().Length > 0);
        IsSimple = !_needsServices && !type.IsAssignableTo(typeof(IDisposable)) && !type.IsAssignableTo(typeof(IAsyncDisposable));
        var logger = typeof(GrainLogger<>).MakeGenericType(type);
        if (parameters.Any(p => p.ParameterType.IsAssignableFrom(logger)))
        {
            var makeLogger = ActivatorUtilities.CreateFactory(logger, [typeof(GrainName)]);
            _makeLogger = name => makeLogger(services, [name]);
            _make = ActivatorUtilities.CreateFactory(type, [logger]);
        }
        else
        {
            _make = ActivatorUtilities.CreateFactory(type, []);
        }
    }

    /// <summary>Gets a value that indicates whether the grains need no services and no disposal, and therefore no scope or lease.</summary>
    public bool IsSimple { get; }

    public object MakeSimple() => _make(_services, null);

    public GrainLease Make()
    {
        var name = new GrainName();
        AsyncServiceScope? scope = _needsServices ? _services.CreateAsyncScope() : null;
        try
        {
            return new(_make(scope?.ServiceProvider ?? _services, _makeLogger is { } logger ? [logger(name)] : null), name, scope, _logger);
        }
        catch
        {
            // Disposing the scope synchronously would throw for a service that is only IAsyncDisposable, and hide the constructor's exception.
            _ = new GrainLease(new object(), name, scope, _logger).DisposeAsync().AsTask();
            throw;
        }
    }
}
