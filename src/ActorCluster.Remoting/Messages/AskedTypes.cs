namespace Proto.Remote;

/// <summary>Registers the types of the replies that a client asks for in requests to a PID.</summary>
static class AskedTypes
{
    public static ActorSystemConfig LearningAskedTypes(this ActorSystemConfig config) => config
        .WithConfigureRootContext(context => new OfRoot(config.ConfigureRootContext(context)))
        .WithConfigureProps(props => config.ConfigureProps(props).WithContextDecorator(context => new OfActor(context)));

    sealed class OfRoot(IRootContext context) : RootContextDecorator(context)
    {
        public override Task<T> RequestAsync<T>(PID target, object message, CancellationToken cancellationToken)
        {
            System.Extensions.Get<MessageTypes>()?.Learn(typeof(T));
            return base.RequestAsync<T>(target, message, cancellationToken);
        }
    }

    sealed class OfActor(IContext context) : ActorContextDecorator(context)
    {
        public override Task<T> RequestAsync<T>(PID target, object message, CancellationToken cancellationToken)
        {
            System.Extensions.Get<MessageTypes>()?.Learn(typeof(T));
            return base.RequestAsync<T>(target, message, cancellationToken);
        }
    }
}
