# Carries no data: each version starts without the queues, messages and users of the previous one.
@{
    Start      = 'start.sh'
    # The last are those of rabbitmqctl, which the members answer directly.
    Port       = 'tcp/4369', 'tcp/5672', 'tcp/25672', 'tcp/35672-35682'
    State      = '/var/lib/rabbitmq-cluster'
    HealthHook = './healthy.sh'
}
