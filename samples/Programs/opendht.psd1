# Carries no data: each version starts without the values of the previous one.
@{
    Start = 'start.sh'
    Port  = 'udp/4222'
}
