bind = "0.0.0.0:8000"
threads = 4
preload_app = True
accesslog = "-"
